/** The people of a room. Each name is a variable, so a person can give or change it offline. */
import type { FirstCopy } from '../../client/early/copy.js'
import { findPeer } from '../../client/entry-peer.js'
import { type Loadable, LoadableValue } from '../../client/observable.js'
import type { Room } from '../../client/room.js'
import { statusListenersOf } from '../../client/status-listeners.js'
import type { VariableMap } from '../../client/variables/map.js'
import { peoplePrefix } from '../../shared/people.js'
import { userMax } from '../../shared/user.js'
import { decodeValue } from '../../shared/value.js'
import type { AnyRoom } from '../any-room.js'
import { openedOf } from '../facts.js'
import { english } from '../words.js'
import { nameKey } from './names.js'

export interface Person {
  /** With `askName` and no login, a name that two people have given at once has a number for one of them: "Ann (2)". */
  readonly name: string
  /** True if a page of this person is connected to this page. */
  readonly isHere: boolean
}

/** The people of a room by their `user`, in the same order on each page. */
export interface People extends ReadonlyMap<string, Person> {
  /** The person at that page, such as the `holder` of a lock. Undefined for null, and for a page that is not known. */
  ofPeer(peerId: string | null | undefined): Person | undefined
}

/** The longest name, code units: enough for a full name, and short enough for a button on a phone. */
export const nameMax = 64

const observed = /* @__PURE__ */ new WeakMap<object, Loadable<People>>()

/**
 * The names by `user`. Any member can write any value there. The browser that has made the room does not wait for
 * them, since it cannot found that room while signaling is down.
 */
export function namesOf(room: AnyRoom): VariableMap<unknown> {
  return room.variables<unknown>(peoplePrefix, { until: openedOf(room)?.isOwn ? 'local' : 'synced' })
}

/**
 * Observes the room's people: each person that has given a name, here or not. Without the option `askName` it also has
 * the other people that are here, under the name "Anonymous". It loads when the page has the room's variables. Each call
 * with a room returns the same observable. Throws `TypeError` for anything but a result of `openRoom` or `join`.
 */
export function observePeople<P, S>(room: Room<P, S>): Loadable<People> {
  const people = observed.get(room) ?? follow(room as AnyRoom)
  observed.set(room, people)
  return people
}

function follow(room: AnyRoom): Loadable<People> {
  const { words = english, asksName = false, hasUniqueNames = false } = openedOf(room) ?? {}
  const names = namesOf(room)
  const value = new LoadableValue(peopleOf(new Map(), new Map()))
  let shown = ''
  /** On a first visit, the names in the box's copy (R4). */
  let copied: (readonly [user: string, name: unknown])[] | undefined

  function update(): void {
    if (!names.isLoaded && !copied) return
    const given = names.isLoaded ? names.current : new Map([...(copied ?? []), ...names.current])
    const members = room.members.current.filter(({ keeper }) => !keeper)
    const users = new Map(members.flatMap(({ peerId, user }) => (user ? [[peerId, user] as const] : [])))
    users.set(room.peerId, room.user)
    // A room that has failed keeps its last list of members.
    const linked = room.error ? [] : members
    const here = new Set([room.user, ...linked.flatMap(({ connected, user }) => (connected && user) || [])])
    const [people, taken] = [new Map<string, Person>(), new Set<string>()]
    for (const user of [...new Set([...given.keys(), ...here])].sort()) {
      const name = given.get(user)
      const isHere = here.has(user)
      if (typeof name === 'string' && name && user && user.length <= userMax)
        people.set(user, { name: hasUniqueNames ? numbered(name, taken) : name.slice(0, nameMax), isHere })
      else if (isHere && !asksName) people.set(user, { name: words.unnamed, isHere })
    }
    // The list of members also changes with each round trip that is measured.
    const text = JSON.stringify([[...people], [...users].sort()])
    if (text === shown) return
    shown = text
    value.set(peopleOf(people, users))
  }

  names.subscribe(update)
  room.members.subscribe(update)
  names.loaded.catch((error: unknown) => value.end(error))
  statusListenersOf(room).add(() => (room.status === 'left' ? value.end() : room.error && update()))
  const peer = findPeer(room)
  function showCopy({ variables }: FirstCopy): void {
    const people = variables.filter(({ name }) => name.startsWith(peoplePrefix))
    copied = people.map(({ name, value }) => [name.slice(peoplePrefix.length), decodeValue(value)])
    // Her own name comes before the room's.
    const stop = peer?.variables.watch(`*${peoplePrefix}`, () => (names.isLoaded ? stop?.() : update()))
    update()
  }
  // The room has the names soon, also if a member has written one that this page cannot read.
  peer?.shown?.then(showCopy).catch(() => {})
  update()
  return value
}

/** Two people who give one name at once cannot be refused. The second one by `user` gets a number, on each page alike. */
function numbered(name: string, taken: Set<string>): string {
  for (let number = 1; ; number++) {
    const suffix = number > 1 ? ` (${number})` : ''
    const shown = name.slice(0, nameMax - suffix.length) + suffix
    if (!taken.has(nameKey(shown)) && taken.add(nameKey(shown))) return shown
  }
}

/** `users` has the user of each page by its peer's id. */
export function peopleOf(people: Map<string, Person>, users: ReadonlyMap<string, string>): People {
  const ofPeer: People['ofPeer'] = (peerId) => people.get(users.get(peerId ?? '') ?? '')
  // Not enumerable, so that the result equals a plain map in an app's test.
  return Object.defineProperty(people, 'ofPeer', { value: ofPeer }) as Map<string, Person> & People
}
