/** The way out when the majority is gone and no server runs. With a server, the room goes on by itself. */
import type { Room } from '../../src/index.js'
import { byId, messageOf, setText } from './dom.js'
import type { EventLog } from './event-log.js'
import type { SignalingSwitch } from './faults.js'
import type { Directory, Person } from './person.js'

/** Most missing members are back by then, or the room has done without them: a person has to decide only after it, ms. */
const offeredAfter = 4_000
/** Time between two looks at a stopped server, ms. No event tells that a page is cut off. */
const lookEvery = 1_000

export interface RecoveryContext {
  readonly room: Room<Person>
  readonly directory: Directory
  readonly log: EventLog
  /** Null on a static host. */
  readonly server: SignalingSwitch | null
}

/**
 * A browser that reaches neither the server nor another browser waits with its locks, although its room is ready. The
 * demo lets it decide anyway while the server is stopped, so that a person can try a split.
 */
export function decideWithoutServer(room: Room<Person>, server: SignalingSwitch): void {
  setInterval(() => {
    // The call rejects in a page that is not cut off, which has nothing to recover.
    if (!server.isRunning && room.status === 'ready') room.recover({ acceptDataLoss: true }).catch(() => {})
  }, lookEvery)
}

export function connectRecovery({ room, directory, log, server }: RecoveryContext): void {
  const offer = byId('status-recover', HTMLButtonElement)
  const dialog = byId('recovery', HTMLDialogElement)
  const confirm = byId('recovery-confirm', HTMLButtonElement)
  const failure = byId('recovery-failure', HTMLElement)
  let timer: ReturnType<typeof setInterval> | undefined
  let missing: readonly string[] = []
  const show = () => {
    if (room.status === 'no-quorum') {
      timer ??= setInterval(() => {
        offer.hidden = server?.isRunning ?? false
      }, offeredAfter)
    } else {
      clearInterval(timer)
      timer = undefined
      offer.hidden = true
      dialog.close()
    }
  }
  room.addEventListener('statuschange', ({ detail }) => {
    missing = detail.missing
    show()
  })
  show()
  offer.addEventListener('click', () => {
    const names = missing.map((peerId) => directory.name(peerId))
    setText(byId('recovery-missing', HTMLElement), names.length > 0 ? names.join(', ') : 'a majority')
    failure.hidden = true
    dialog.showModal()
  })
  byId('recovery-wait', HTMLButtonElement).addEventListener('click', () => dialog.close())
  confirm.addEventListener('click', () => {
    confirm.disabled = true
    room
      .recover({ acceptDataLoss: true })
      .then(() => dialog.close())
      .catch((error: unknown) => {
        failure.hidden = false
        setText(failure, `That did not work: ${messageOf(error)}.`)
        log.add(`Not recovered: ${messageOf(error)}`)
      })
      .finally(() => {
        confirm.disabled = false
      })
  })
}
