/** One page of a week with a mailbox. It writes notes, and tells the checker what it shows as saved or current. */
import { Doc } from 'yjs'
import { ComityError } from '../../../src/client/errors.js'
import { observeMailbox } from '../../../src/mailbox/index.js'
import { type Replicated, replicate } from '../../../src/reducer/index.js'
import type { Prng } from '../../../src/simulation/doubles/prng.js'
import type { World } from '../../../src/simulation/doubles/world.js'
import type { SimPage } from '../../../src/simulation/page.js'
import { ComityProvider } from '../../../src/yjs/index.js'
import { noteOf, notesIn, type Place, places } from '../checkers/copies.js'
import type { MailboxChecker } from '../checkers/mailbox.js'

const rules = { initial: [] as string[], reduce: (notes: string[], note: string): string[] => [...notes, note] }
/** A game that was played apart is merged by the page, within this long, ms: a few writes, and a closed gate. */
const mergedWithin = 6_000

export class NightNotes {
  readonly #world: World
  readonly #prng: Prng
  readonly #page: SimPage
  readonly #checker: MailboxChecker
  /** The notes that were saved when the page loaded. */
  readonly #due: readonly string[]
  /** The page's acknowledged notes that it has not shown as saved. */
  readonly #unsaved: string[] = []
  readonly #providers = new Map<Place, ComityProvider>()
  #game: Replicated<string[], string> | undefined
  #notes = 0
  /** Counts how often the page has become current, or has ceased to be. */
  #turns = 0

  constructor(world: World, prng: Prng, page: SimPage, checker: MailboxChecker) {
    this.#world = world
    this.#prng = prng
    this.#page = page
    this.#checker = checker
    this.#due = [...checker.saved]
  }

  get isSaved(): boolean {
    const { room } = this.#page
    return room.unsaved.current === 0 && observeMailbox(room).current.state === 'current'
  }

  /** Opens a few places, and mostly writes a note to each. So many pages pass on a game or document that they never open. */
  async work(): Promise<void> {
    for (let count = this.#prng.integer(0, 4); count > 0; count--) {
      await this.#use(this.#prng.pick(places), this.#prng.chance(0.8)).catch((error: unknown) => {
        if (!(error instanceof ComityError && error.code === 'outcome-unknown'))
          this.#world.convict('uncaught', `${this.#page.thread.name}: ${error}`)
      })
      await this.#page.thread.sleep(this.#prng.pick([0, 100, 400]))
    }
  }

  openAll(): void {
    for (const place of places) void this.#use(place, false)
  }

  /** Call it after each task of the page. */
  look(): void {
    const { room, thread } = this.#page
    const { state, error } = observeMailbox(room).current
    if (error && state !== 'unreachable') this.#world.convict('false-alarm', `${thread.name} says: ${error.message}`)
    if (this.isSaved) this.#checker.promised(thread.name, this.#unsaved.splice(0))
    const isCurrent = state === 'current' && room.status === 'ready'
    if (isCurrent === (this.#turns % 2 === 1)) return
    this.#turns += 1
    this.#world.note(`${thread.name} is ${room.status}, and its mailbox ${state}`)
    // A read that a merge ends proves nothing.
    if (isCurrent) this.#read().catch(() => {})
  }

  async #read(): Promise<void> {
    const { room, thread } = this.#page
    const turn = this.#turns
    const dueIn = (place: Place): string[] => this.#due.filter((note) => note.startsWith(place, 1))
    const show = (place: Place, texts: readonly string[]): void => {
      if (turn === this.#turns) this.#checker.shown(thread.name, dueIn(place), notesIn(texts))
    }
    for (const [place, { doc }] of this.#providers) show(place, [doc.getText().toString()])
    const variables = dueIn('variable').map((note) => room.variable(note))
    const [entries] = await Promise.all([room.store.entries('<'), ...variables.map(({ loaded }) => loaded)])
    show(
      'store',
      entries.map(({ key }) => key),
    )
    show(
      'variable',
      variables.map(({ current }) => String(current)),
    )
    const game = this.#game
    await thread.sleep(mergedWithin)
    if (game) show('game', game.current)
  }

  async #use(place: Place, writes: boolean): Promise<void> {
    const { room, thread } = this.#page
    // An app has no room before that, also with `until: 'local'`.
    while (!this.#page.peerId) await thread.sleep(20)
    const note = noteOf(place, `${thread.name}#${++this.#notes}`)
    if (place === 'game') this.#game ??= replicate(room, 'notes', rules)
    const provider = place === 'plan' || place === 'diary' ? this.#open(place) : undefined
    await provider?.loaded
    // Another step of this page may have closed the document meanwhile.
    if (!writes || (provider && provider !== this.#providers.get(place))) return
    if (place === 'store') await room.store.set(note, note)
    else if (place === 'variable') await room.variable(note).set(note)
    else if (place === 'game') await this.#game?.dispatch(note)
    else provider?.doc.getText().insert(0, note)
    this.#world.note(`${note} is written`)
    this.#unsaved.push(note)
    if (provider && this.#prng.chance(0.2) && this.#providers.delete(place)) provider.destroy()
  }

  #open(place: Place): ComityProvider {
    const open = this.#providers.get(place)
    if (open) return open
    const doc = Object.assign(new Doc(), { clientID: this.#prng.uint32() })
    const provider = new ComityProvider(this.#page.room, place, doc, { persist: false })
    // This timer runs in real time.
    clearInterval(provider.awareness._checkInterval)
    this.#providers.set(place, provider)
    return provider
  }
}
