/** People who work in a room with versions, in `comity/testing`. Each has keys, variables and a Yjs text. */
import { onTestFinished } from 'vitest'
import { Doc } from 'yjs'
import { MailboxError, type MailboxStorage, observeSaving } from '../mailbox/index.js'
import { planTrip } from '../mailbox/test-trip.js'
import { defaultMailboxLimits } from '../signaling/mailbox/limits.js'
import { Quotas } from '../signaling/mailbox/quotas.js'
import { prefixLength } from '../signaling/mailbox/store.js'
import { tooLargeMessage } from '../signaling/mailbox-protocol.js'
import { ComityProvider } from '../yjs/index.js'
import { keepVersions, type VersionsOptions } from './index.js'
import { mailboxOf } from './room-saving.js'

export const [minute, day] = [60_000, 86_400_000]

export const good = { keys: { day: 'Monday', place: 'Rome' }, variables: { mood: 'fine' }, text: 'Pack the tent.' }
export const junk = { keys: { junk: 1 }, variables: { noise: 2 }, text: 'asdf' }
type Content = { keys: object; variables: object; text: string }
type Entering = VersionsOptions & { hasEditor?: boolean; isOffline?: boolean }

/** An app's own storage, with the quotas of a real server. */
export class LimitedStorage implements MailboxStorage {
  readonly limits = { ...defaultMailboxLimits }
  readonly boxes = new Map<string, Map<string, Uint8Array>>()
  readonly #quotas: Quotas

  constructor() {
    const storage = this
    const copiesOf = (box: string) => this.boxes.get(box.slice(prefixLength)) ?? new Map<string, Uint8Array>()
    const store = {
      get bytes() {
        return storage.bytes
      },
      countBoxes: async () => this.boxes.size,
      list: async (box: string) => [...copiesOf(box).keys()],
      get: async (box: string, id: string) => copiesOf(box).get(id),
      sizes: async (box: string) => new Map([...copiesOf(box)].map(([id, { length }]) => [id, length])),
      put: async (box: string, id: string, bytes: Uint8Array, replaces: readonly string[]) => {
        const copies = copiesOf(box).set(id, bytes)
        for (const one of replaces) copies.delete(one)
        this.boxes.set(box.slice(prefixLength), copies)
      },
    }
    this.#quotas = new Quotas(store, this.limits)
  }

  get bytes(): number {
    return [...this.boxes.values()].flatMap((box) => [...box.values()]).reduce((sum, { length }) => sum + length, 0)
  }

  list = async (box: string) => [...(this.boxes.get(box)?.keys() ?? [])]
  get = async (box: string, id: string) => this.boxes.get(box)?.get(id)

  async put(box: string, id: string, bytes: Uint8Array, replaces: string[]): Promise<void> {
    const { copyBytes } = this.limits
    if (bytes.length > copyBytes) throw new MailboxError('too-large', tooLargeMessage(bytes.length, copyBytes))
    await this.#quotas.put('address', { box: '0'.repeat(prefixLength) + box, id, bytes, replaces }).catch((error) => {
      throw new MailboxError('limit', error.message, { refusal: error.refused })
    })
  }
}

export async function planOffice(where: string | MailboxStorage = '/signal', seed = 'versions', latency = 10) {
  const trip = await planTrip(where, { seed, latency })
  const { network, done, until } = trip
  const errors: Error[] = []
  trip.doubles.keepsDocuments = true

  /** `hasEditor: false` opens no provider. `isOffline` waits neither for the room nor for other pages. */
  async function enter(name: string, { hasEditor = true, isOffline = false, ...options }: Entering = {}) {
    const person = await (isOffline ? trip.open(name) : trip.enter(name))
    const { room } = person
    const versions = keepVersions(room, { onError: (error) => errors.push(error), ...options })
    const doc = new Doc()
    const provider = hasEditor ? new ComityProvider(room, 'note', doc) : undefined
    onTestFinished(() => doc.destroy())
    const [text, variables] = [doc.getText(), room.variables('')]
    await done(Promise.all([versions.ready, variables.loaded]))
    await until(() => isOffline || (provider?.synced ?? true))
    const saved = () => until(() => observeSaving(room).current.state === 'saved')
    const content = async (): Promise<Content> => ({
      keys: await person.store(),
      variables: Object.fromEntries(variables.current),
      text: text.toString(),
    })

    /** Deletes all that the room has, and writes this. */
    async function replace(next: Content): Promise<void> {
      const sets = Object.entries(next.keys).map(([set, value]) => ({ set, value }))
      const deletions = Object.keys(await person.store()).map((key) => ({ delete: key }))
      if (deletions.length > 0) await done(room.store.transact({ then: deletions }))
      await done(room.store.transact({ then: sets }))
      for (const key of variables.current.keys()) await done(variables.get(key).delete())
      for (const [key, value] of Object.entries(next.variables)) await done(variables.get(key).set(value))
      text.delete(0, text.length)
      text.insert(0, next.text)
      await saved()
    }

    const list = () => done(versions.list())
    const restore = (id: string) => done(versions.restore(id))
    const oldest = async () => (await list()).at(-1)?.id ?? 'none'
    return { ...person, versions, provider, text, saved, content, replace, list, restore, oldest }
  }

  /** Ann writes `good`, her page files it by itself, and she replaces it by `junk`. */
  async function makeMistake() {
    const ann = await enter('ann')
    await ann.replace(good)
    await network.advance(minute)
    const id = await ann.oldest()
    await ann.replace(junk)
    return { ann, id }
  }

  /** Only cheap while no page is open. */
  async function passDays(days: number): Promise<void> {
    for (let i = 0; i < days; i++) await network.advance(day)
  }

  /** The versions that wait in the person's browser, as text. */
  async function storedBy({ room }: { room: unknown }): Promise<string> {
    const stored = await done(mailboxOf(room).disk().readRecords('version:'))
    return stored.map(([, one]) => Buffer.from(Object(one).exported ?? [])).join()
  }

  return { ...trip, storedBy, errors, enter, makeMistake, passDays }
}
