/** The call that a person makes for each kind of work. */
import type { Doc } from 'yjs'
import {
  ComityError,
  ConflictError,
  editKey,
  type Lock,
  type Revised,
  type Room,
  type Value,
} from '../../../src/index.js'
import type { Replicated } from '../../../src/reducer/index.js'
import type { Prng } from '../../../src/simulation/doubles/prng.js'
import type { Comparisons } from './comparisons.js'
import { roundIn, turnOptions } from './votes.js'
import { isWin, type Kind, type Work, wordOf } from './work.js'

/** What a page has open. */
export interface App {
  readonly room: Room
  readonly person: string
  readonly prng: Prng
  /** All work of the day, from which a person picks a note to delete, or a seat that is near the taken ones. */
  readonly works: readonly Work[]
  /** The lock under which this call is made. */
  readonly fence: Lock | undefined
  /** The result of the page's last `set` of the shared key, until a comparison takes it. */
  readonly memory: { written?: Revised<Value> | undefined }
  readonly comparisons: Comparisons
  /** Tells the judge that the library has this write now. */
  typed(work: Work): void
  shows(work: Work): boolean
  /** Lets the judge read this lock's state. */
  holds(lock: Lock): void
  game(): Replicated<string[], string>
  document(name: string): Promise<Doc>
}

export const documents = ['plan', 'diary'] as const
/** The key that all people set and compare. */
export const sharedKey = 'title'

/** The lock that a kind of work asks for. People who keep writing hold `desk`. */
export const lockOf: Readonly<Partial<Record<Kind, string>>> = { token: 'till', edit: 'minutes' }

/** Sets the work's `key` and `number`. Resolves with false if the seat, slot or lock was taken, or nothing was to do. */
type Call = (app: App, work: Work) => Promise<boolean>

export const calls: Readonly<Record<Kind, Call>> = {
  note: (app, work) => set(app, work, `note/${work.id}`),
  own: (app, work) => set(app, work, `own/${work.browser}`),

  async shared({ room, memory, typed }, work) {
    work.key = sharedKey
    typed(work)
    memory.written = { value: work.id, revision: await room.store.set(work.key, work.id) }
    return true
  },

  async swap({ room: { store }, memory, comparisons, prng }, work) {
    const [key, value, { written }] = [sharedKey, work.id, memory]
    memory.written = undefined
    work.key = key
    const { revision = 0, value: expected } = written ?? (await store.get(key)) ?? {}
    work.expected = expected
    const transact = () => store.transact({ compare: [{ key, revision }], then: [{ set: key, value }] })
    if (prng.chance(0.7) ? await store.compareAndSet(key, { revision }, value) : (await transact()).succeeded)
      return true
    comparisons.failed(work, (await store.get(key))?.value)
    return false
  },

  async fenced({ room, fence }, work) {
    work.key = `desk/${work.id}`
    await room.store.set(work.key, work.id, fence && { fence })
    return true
  },

  async deletion({ room, works, shows, prng, typed }, work) {
    const [note] = prng.shuffled(works.filter((one) => one.kind === 'note' && !one.isDeleted && shows(one)))
    if (!note) return false
    note.isDeleted = true
    work.key = note.key
    typed(work)
    return room.store.delete(note.key)
  },

  async list({ room, typed }, work) {
    work.key = 'list'
    typed(work)
    await room.store.update<string>(work.key, (list = '') => list + wordOf(work.id))
    return true
  },

  async edit({ room, typed }, work) {
    work.key = 'minutes'
    const edit = editKey<string>(room.store, work.key, { resume: true })
    typed(work)
    edit.update((minutes = '') => minutes + wordOf(work.id))
    if (await edit.finish()) return true
    if (edit.state === 'lost') throw new ComityError('conflict', 'the edit is lost')
    return false
  },

  async variable({ room, person, typed }, work) {
    work.key = `mood/${person}`
    typed(work)
    await room.variable(work.key).set(work.id)
    return true
  },

  async move({ game, typed }, work) {
    work.key = 'game'
    typed(work)
    await game().dispatch(work.id)
    return true
  },

  async text({ document, prng }, work) {
    work.key = prng.pick(documents)
    const text = (await document(work.key)).getText()
    text.insert(text.length, wordOf(work.id))
    return true
  },

  seat(app, work) {
    work.number = nearTaken(app, 'seat')
    work.key = `seat/${work.number}`
    return app.room.store.compareAndSet(work.key, { revision: 0 }, work.id)
  },

  async booking(app, work) {
    const start = nearTaken(app, 'booking')
    work.number = start
    try {
      work.key = (await app.room.calendar('hall/').book({ start, end: start + 1 })).key
      return true
    } catch (error) {
      if (error instanceof ConflictError) return false
      throw error
    }
  },

  async ticket({ room }, work) {
    work.number = await room.counter('tickets').add(1)
    return true
  },

  // `saved` speaks of writes, so each of these writes a key after its grant or phase.
  token: ({ room, holds }, work) =>
    room.locks.request('till', async (lock) => {
      holds(lock)
      work.key = `till/${work.id}`
      await room.store.set(work.key, work.id, { fence: lock })
      work.number = lock.token
      return true
    }),

  async phase(app, work) {
    // A barrier without values would be forgotten with its last party.
    work.number = (await app.room.barrier('round', { parties: 1, count: 'peers' }).wait({ value: work.id })).phase
    return set(app, work, `round/${work.id}`)
  },

  async vote(app, work) {
    const turn = app.room.barrier('turn', turnOptions)
    if (turn.observe().isLoaded) work.round = roundIn(turn.observe().current)
    const { phase, values } = await turn.wait({ value: work.id })
    // Her first value stands, and that may be of another call.
    if (values.get(app.person) !== work.id) return false
    work.number = phase
    return set(app, work, `turn/${work.id}`)
  },
}

async function set({ room, typed }: App, work: Work, key: string): Promise<boolean> {
  work.key = key
  if (!isWin(work)) typed(work)
  await room.store.set(key, work.id)
  return true
}

/** The last seat or slot that was won, or the next one. So half of the tries meet a taken one. */
function nearTaken({ works, prng }: App, kind: Kind): number {
  const taken = works.filter((one) => one.kind === kind && one.doneAt !== undefined).map(({ number = 0 }) => number)
  return Math.max(0, ...taken) + prng.integer(0, 1)
}
