/** Merges the entries of `room.unmerged` that were made in a form, if the two changes do not overlap (N13). */
import { chunk } from '../../bridge/chunk.js'
import { peerOf } from '../../client/entry-peer.js'
import { OutcomeUnknownError } from '../../client/errors.js'
import { statusListenersOf } from '../../client/status-listeners.js'
import type { Store } from '../../client/store/store.js'
import type { Unmerged } from '../../client/unmerged.js'
import type { Value } from '../../shared/value.js'
import type { AnyRoom } from '../any-room.js'
import { controlsOf, formsOf } from './shown-keys.js'

/** Time in which the app draws a new value, ms. It may then have disabled its controls, as after a sign-off. */
const lookAfter = 250

export type ThreeWay = typeof import('../../shared/three-way.js')

/** A page loads this only with its first conflict. */
export const loadThreeWay: () => Promise<ThreeWay> = /* @__PURE__ */ chunk(
  'the code that merges two changes',
  'mergeThree',
  () => import('../../shared/three-way.js'),
)

const mergings = /* @__PURE__ */ new WeakMap<AnyRoom, Merging>()

/** The first call for a handle begins to merge, until that handle leaves. */
export function mergingOf(room: AnyRoom): Merging {
  const merging = mergings.get(room) ?? new Merging(room)
  mergings.set(room, merging)
  return merging
}

export class Merging {
  readonly #room: AnyRoom
  /** The entries that have a base. */
  #entries: readonly Unmerged[] = []
  /** Ends the subscriptions to their keys and locks. */
  #following: AbortController | undefined
  #isDue = false
  #isRunning = false

  constructor(room: AnyRoom) {
    const { unmerged } = peerOf(room)
    this.#room = room
    if (room.status === 'left') return
    const unclaim = unmerged.claim((key) => unmerged.controlsOf(key).length + formsOf(room, key).length > 0)
    const unfollow = unmerged.follow((list) => this.#follow(list.filter(({ id }) => unmerged.baseOf(id))))
    statusListenersOf(room).add(() => {
      if (room.status !== 'left') return
      unfollow()
      this.#follow([])
      unclaim()
    })
  }

  /** Call it when a form has begun or ceased to show this key, or has changed it. */
  changed(key: string): void {
    if (this.#entries.some((entry) => entry.key === key)) this.#look()
  }

  #follow(entries: readonly Unmerged[]): void {
    const [old, following] = [this.#following, new AbortController()]
    const { store, locks } = this.#room
    this.#entries = entries
    this.#following = following
    for (const { key } of entries)
      for (const view of [store.observe(key, { optimistic: true }), locks.observe(key)])
        view.subscribe(this.#look, { signal: following.signal })
    // Only now, so that the views which stay need not load again.
    old?.abort()
  }

  readonly #look = (): void => {
    this.#isDue = true
    if (!this.#isRunning) void this.#run()
  }

  async #run(): Promise<void> {
    const { connection, unmerged } = peerOf(this.#room)
    this.#isRunning = true
    // A field is added within the app's render.
    await null
    while (this.#isDue && !connection.ended) {
      unmerged.review()
      await new Promise<void>((resolve) => connection.clock.after(lookAfter, resolve))
      this.#isDue = false
      // A page that cannot merge asks. After an unknown outcome, the key's next value shows what has happened.
      for (const entry of this.#entries)
        await this.#merge(entry).catch((error) => error instanceof OutcomeUnknownError || unmerged.giveUp(entry.id))
    }
    this.#isRunning = false
  }

  async #merge(entry: Unmerged): Promise<void> {
    const { id, key, value: unsaved } = entry
    const room = this.#room
    const [{ unmerged }, store] = [peerOf(room), room.store as Store]
    const controls = controlsOf(room, key)
    if (controls.length === 0) return
    const { isSame, mergeThree } = await loadThreeWay()
    // A draft's entry keeps its id while its text grows.
    const isListed = (): boolean => this.#entries.some((one) => one.id === id && isSame(one.value, unsaved))
    const { isLoaded, current } = store.observe(key, { optimistic: true })
    if (!isListed() || !isLoaded || current?.pending || formsOf(room, key).some((form) => form.isChanging)) return
    const three = { base: unmerged.baseOf(id)?.value, current: current?.value, unsaved }
    const { value, overlaps, isSure } = mergeThree(three, controls, 'current')
    if (!current || overlaps > 0 || !isSure) return unmerged.giveUp(id)
    // A write under a person's edit would end that edit.
    const { isLive, holder } = room.locks.observe(key).current
    if (!isLive || holder !== null) return
    const isWritten =
      isSame(value, current.value) || (await store.compareAndSet(key, { value: current.value }, value as Value))
    if (isWritten && isListed()) await room.dismiss([id])
  }
}
