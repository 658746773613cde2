/** A name for this tab, and the names and colours of the room's members. */
import type { Member } from '../../src/index.js'
import { el } from './dom.js'

/** What a peer declares as its `state` when it joins, and what is stored with a text that it wrote. */
export type Person = {
  readonly name: string
}

/** A member as it is shown. */
export interface Shown {
  readonly name: string
  /** From 1, as in `people.css`; null while the member has none. */
  readonly color: number | null
  readonly you: boolean
}

const manners = (
  'Able Brave Bright Brisk Calm Clever Cosy Deft Eager Fair Fond Gentle Glad Grand Happy Hardy Humble Jolly Keen Kind ' +
  'Lively Loyal Lucky Merry Mild Neat Nimble Noble Patient Plucky Proud Quick Quiet Ready Sharp Smart Steady Sunny Warm Witty'
).split(' ')
const animals = (
  'Badger Beaver Bison Crane Crow Curlew Deer Dove Finch Fox Gecko Goose Hare Hawk Heron Ibex Jay Kite Koala Lark Lynx Marten ' +
  'Mole Newt Otter Owl Panda Quail Raven Robin Seal Stoat Stork Swan Swift Toad Trout Vole Whale Wren'
).split(' ')
/** Other peers declare their names themselves; a longer one is not shown, characters. */
const nameMax = 40
/** The most draws of a name that no other tab has. One in 1,600 meets that of a given tab, so this is ample. */
const drawsMax = 10
const storageKey = 'comity-demo:name'
const browserKey = 'comity-demo:browser'

/** What another peer sent is checked before it is shown. */
export function parsePerson(value: unknown): Person | null {
  if (typeof value !== 'object' || value === null) return null
  const { name } = value as Record<string, unknown>
  return typeof name === 'string' && name.length > 0 && name.length <= nameMax ? { name } : null
}

/**
 * This tab's person: the same one after a reload, else this browser's first one, so that a missing member returns under its name.
 * Each tab holds a Web Lock on its name, and a tab that finds both taken gets a new one.
 */
export async function claimPerson(): Promise<Person> {
  const first = parsePerson(recall(storageKey, 'localStorage'))
  const person = await claimAny([parsePerson(recall(storageKey)), first])
  remember(storageKey, person)
  if (!first) remember(storageKey, person, 'localStorage')
  return person
}

/** The user of this tab's person. Two browsers may draw the same name, so it begins with an id of the browser. */
export function userOf({ name }: Person): string {
  const browser = recall(browserKey, 'localStorage') ?? crypto.randomUUID()
  remember(browserKey, browser, 'localStorage')
  return `${browser} ${name}`
}

/** The name in a result of `userOf`. */
export function nameIn(user: string): string {
  return user.slice(user.indexOf(' ') + 1).slice(0, nameMax)
}

async function claimAny(known: readonly (Person | null)[]): Promise<Person> {
  for (const person of known) if (person && (await claimName(person.name))) return person
  for (let draw = 1; ; draw++) {
    const person = { name: `${any(manners)} ${any(animals)}` }
    if ((await claimName(person.name)) || draw === drawsMax) return person
  }
}

/** False if another tab of this browser has the name. */
function claimName(name: string): Promise<boolean> {
  return new Promise((resolve) => {
    const hold = (lock: Lock | null) => {
      resolve(lock !== null)
      // Released when the page is put aside, too: browsers do not keep a page that holds a lock.
      return lock && new Promise<void>((release) => addEventListener('pagehide', () => release(), { once: true }))
    }
    if (!navigator.locks) resolve(true)
    else navigator.locks.request(`${storageKey}:${name}`, { ifAvailable: true }, hold).catch(() => resolve(true))
  })
}

/** Passed by name, since reading the property throws where storage is blocked. */
type Area = 'sessionStorage' | 'localStorage'

/** What this tab, or this browser, has remembered; null if nothing. */
export function recall(key: string, area: Area = 'sessionStorage'): unknown {
  try {
    return JSON.parse(window[area].getItem(key) ?? 'null')
  } catch {
    return null
  }
}

export function remember(key: string, value: unknown, area: Area = 'sessionStorage'): void {
  try {
    window[area].setItem(key, JSON.stringify(value))
  } catch {
    // Without storage this tab gets a new name and colour with each reload.
  }
}

function any(words: readonly string[]): string {
  return words[Math.floor(Math.random() * words.length)] ?? ''
}

export function shortId(peerId: string): string {
  return peerId.slice(0, 6)
}

/** Names and colours by peer id. It remembers peers that have gone, since the list of events still names them. */
export class Directory {
  readonly #names = new Map<string, string>()
  readonly #colors = new Map<string, number>()
  readonly #listeners = new Set<() => void>()
  #self = ''

  /** Calls the listener when a name or a colour may have changed, until the result is called. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  isSelf(peerId: string): boolean {
    return peerId === this.#self
  }

  setSelf(peerId: string, { name }: Person): void {
    this.#self = peerId
    this.#names.set(peerId, name)
  }

  learn(members: readonly Member[]): void {
    for (const { peerId, self, state } of members) {
      const person = parsePerson(state)
      if (person && !self) this.#names.set(peerId, person.name)
    }
    for (const listener of this.#listeners) listener()
  }

  setColor(peerId: string, color: number): void {
    this.#colors.set(peerId, color)
    for (const listener of this.#listeners) listener()
  }

  /** A peer that this page has never met, such as one whose tab crashed before, goes by its id. */
  show(peerId: string): Shown {
    const name = this.#names.get(peerId) ?? `Peer ${shortId(peerId)}`
    return { name, color: this.#colors.get(peerId) ?? null, you: this.isSelf(peerId) }
  }

  name(peerId: string): string {
    return this.show(peerId).name
  }
}

/** Sets the colour of a person on an element and what is in it, for `var(--person)`. */
export function paint(element: HTMLElement, color: number | null): void {
  const text = String(color ?? '')
  if (element.dataset['color'] !== text) element.dataset['color'] = text
}

/** Name with colour. */
export function chip({ name, color, you }: Shown): HTMLElement {
  const dot = el('span', { class: 'dot' })
  dot.ariaHidden = 'true'
  const element = el('span', { class: 'chip' }, dot, el('span', { class: 'chip-name', text: name }))
  paint(element, color)
  if (you) element.append(el('span', { class: 'you', text: 'you' }))
  return element
}
