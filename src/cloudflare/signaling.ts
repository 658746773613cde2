/** One run of the signaling service, from an object's first socket until it has neither sockets nor rooms. */
import { TokenBucket } from '../signaling/bucket.js'
import type { Passes } from '../signaling/mailbox/passes.js'
import { settleMsDefault } from '../signaling/protocol.js'
import { attendeesOf } from '../signaling/rooms/attendance.js'
import { MemoryBackend } from '../signaling/rooms/memory-backend.js'
import type { SavedRooms } from '../signaling/rooms/state-file.js'
import type { Member } from '../signaling/server/connection.js'
import type { Logins } from '../signaling/server/logins.js'
import type { OnRefusal } from '../signaling/server/refusal-warnings.js'
import { SignalingService } from '../signaling/server/service.js'
import type { SqlBoxes } from './boxes.js'
import type { Settings } from './options.js'

/** How often the run looks whether it is empty, ms. It is about as long as a page takes to reload. */
const lookEveryMs = 5_000
/** The writes of the rooms. The rate is that of Node's state file, so that a crowd that dials again causes few writes. */
const savePace = { perSecond: 5, burst: 20 }

/** While browsers are in rooms, the note of the rooms is written at least this often, ms: 60 rows an hour. */
const renewEveryMs = 120_000
/** The browsers of an older note are gone, ms: its run has ended over a minute ago, and they would have dialed again. */
const staleAfterMs = renewEveryMs + 60_000

type Notes = Pick<SqlBoxes, 'readNote' | 'writeNote'>

/** Calls `onEnd` when the run has ended itself. Any timer would keep the object in memory, which Cloudflare bills. */
export function startSignaling(
  boxes: Notes,
  settings: Settings,
  onEnd: () => void,
  passes?: Passes,
  logins?: Logins,
  onRefusal?: OnRefusal,
): SignalingService {
  const { limits, authorize } = settings
  const note = new RoomsNote(boxes)
  const saved = note.read()
  const saves = new TokenBucket({ ...savePace, now: Date.now() })
  let saveTimer: NodeJS.Timeout | undefined
  const save = (): void => {
    clearTimeout(saveTimer)
    if (saves.take(Date.now())) note.write(backend.save())
    else saveTimer = setTimeout(save, saves.waitMs(Date.now()))
  }
  const backend = new MemoryBackend<Member>({ limits, saved, settleMs: saved ? 0 : settleMsDefault, onChange: save })
  const servers = settings.ice.issue()
  const service = new SignalingService({
    limits,
    backend,
    authorize,
    passes,
    logins,
    onRefusal,
    relays: true,
    ice: () => (servers.length > 0 ? { servers } : null),
  })
  const timer = setInterval(() => {
    if (note.isDue) save()
    if (service.connections > 0 || backend.count().rooms > 0) return
    clearInterval(timer)
    clearTimeout(saveTimer)
    note.write(backend.save())
    onEnd()
    void service.close()
  }, lookEveryMs)
  return service
}

/** Whether no keeper has the room. It goes by the note, since a page may ask before any socket has begun a run. */
export function isUnkept(boxes: Notes, room: string): boolean {
  try {
    const { kept = [] }: Partial<SavedRooms> = JSON.parse(boxes.readNote('rooms') || '{}')
    return kept.every(([name]) => name !== room)
  } catch {
    return false
  }
}

/** Takes the place of Node's state file. It is written at each change, since an object ends without a warning. */
class RoomsNote {
  readonly #boxes: Notes
  #written = ''
  /** When the note has to be written although nothing has changed, ms since 1970. */
  #dueAt = Number.POSITIVE_INFINITY
  #isFailing = false

  constructor(boxes: Notes) {
    this.#boxes = boxes
  }

  get isDue(): boolean {
    return Date.now() >= this.#dueAt
  }

  /** Null if the storage fails. One that takes no write now may also have missed rooms of the last run. */
  read(): SavedRooms | null {
    try {
      const text = this.#boxes.readNote('rooms')
      // A run begins with its first visitor, who may come long after a deploy. A note of 0.11.0 has no time.
      const { writtenAt = Date.now(), ...stored }: SavedRooms & { writtenAt?: number } = text
        ? JSON.parse(text)
        : { ids: [], kept: [] }
      const saved = Date.now() - writtenAt > staleAfterMs ? { ...stored, attendees: [] } : stored
      this.write(saved)
      return this.#isFailing ? null : saved
    } catch (error) {
      this.#fail(error)
      return null
    }
  }

  /** Never throws, so that people still meet. The service's next sweep tries again. */
  write(rooms: SavedRooms): void {
    const text = JSON.stringify(rooms)
    if (text === this.#written && !this.isDue) return
    try {
      this.#boxes.writeNote('rooms', JSON.stringify({ ...rooms, writtenAt: Date.now() }))
      this.#dueAt = attendeesOf(rooms).length > 0 ? Date.now() + renewEveryMs : Number.POSITIVE_INFINITY
      this.#written = text
      this.#isFailing = false
    } catch (error) {
      this.#fail(error)
    }
  }

  #fail(error: unknown): void {
    if (!this.#isFailing) console.warn(`comity signaling: the ids of the rooms are not stored: ${error}`)
    this.#isFailing = true
  }
}
