/** What the report needs from Comity besides its fields, which `bind` shares: the list of findings, and the sign-offs. */
import type { Loadable, Revised, Room, VariableMap } from 'comity'
import { byPlace, lastPlace, type Placed, placeAt } from './order.js'

/** Begins each key of the report's content. The form is bound to it. */
export const prefix = 'report/'
const findingPrefix = `${prefix}finding/`
const signOffPrefix = 'sign-off/'

export interface SignOff {
  /** The signer's `room.user`. */
  readonly user: string
  /** By the signer's clock, ms since 1970. */
  readonly time: number
  /** False if the report is no longer what she has signed. */
  readonly isCurrent: boolean
}

export class Report {
  readonly #room: Room
  readonly #content: Loadable<ReadonlyMap<string, Revised<unknown>>>
  readonly #signOffs: Loadable<ReadonlyMap<string, Revised<{ digest: string; time: number }>>>
  /** The places of the findings. In the record, a move would end a colleague's typing, and the bar would show a place. */
  readonly #places: VariableMap<string>

  constructor(room: Room) {
    this.#room = room
    this.#content = room.store.observeAll(prefix, { optimistic: true })
    this.#signOffs = room.store.observeAll(signOffPrefix, { optimistic: true })
    // Two moves of one finding are not worth a question.
    this.#places = room.variables('place/', { conflict: 'last-writer-wins' })
  }

  /** Resolves when the page has the saved report, or knows that it is offline. */
  get loaded(): Promise<unknown> {
    return Promise.all([this.#room.ready, this.#content.loaded, this.#signOffs.loaded, this.#places.loaded])
  }

  /** Calls the listener after each change, until the page leaves the room. */
  onChange(listener: () => void): void {
    for (const source of [this.#content, this.#signOffs, this.#places]) source.subscribe(listener)
  }

  /** In their order. A finding is one record, at `report/finding/ID`. */
  get findings(): Placed[] {
    const records = [...this.#content.current].filter(([key]) => key.startsWith(findingPrefix))
    return records
      .map(([key, { value }]) => {
        const id = key.slice(findingPrefix.length)
        // An older report has places in its records. A new record may arrive before its place.
        return { id, place: this.#places.current.get(id) ?? (value as Partial<Placed>).place ?? lastPlace }
      })
      .sort(byPlace)
  }

  /** Adds an empty finding at the end. `findings` has it at once. */
  add(id: string): Promise<unknown> {
    return Promise.all([this.move(id, this.findings.length), this.#room.store.set(findingPrefix + id, {})])
  }

  /** If two people move one finding while they are apart, the later move counts. */
  move(id: string, index: number): Promise<unknown> {
    const others = this.findings.filter((finding) => finding.id !== id)
    return this.#places.get(id).set(placeAt(others, index))
  }

  /** Its place stays, since a colleague who has changed the finding offline may bring it back. */
  remove(id: string): Promise<unknown> {
    return this.#room.store.delete(findingPrefix + id)
  }

  /** Signs what this page shows now. A change that it has not seen yet, also an offline one, is not signed. */
  async sign(): Promise<void> {
    const digest = await this.#digest()
    await this.#room.store.set(signOffPrefix + this.#room.user, { digest, time: Date.now() })
  }

  async signOffs(): Promise<SignOff[]> {
    const [all, digest] = [this.#signOffs.current, await this.#digest()]
    return [...all].map(([key, { value }]) => ({
      user: key.slice(signOffPrefix.length),
      time: value.time,
      isCurrent: value.digest === digest,
    }))
  }

  /** A hash of all values, and of the order of the findings. */
  async #digest(): Promise<string> {
    const values = [...this.#content.current].map(([key, { value }]) => [key, value])
    const text = JSON.stringify([values, this.findings.map(({ id }) => id)])
    const hash = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(text))
    return btoa(String.fromCharCode(...new Uint8Array(hash)))
  }
}
