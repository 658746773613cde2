/**
 * Which person is at this page. At first that is the browser's id, so seats from before the app had names stay valid.
 * The browser remembers another choice for each room, and a tab can have a choice of its own.
 */
import { userKeyOf as keyOf, lastNameKey } from '../../client/app-texts.js'
import { checkObject, checkText } from '../../client/arguments.js'
import { keepText, readText, writeText } from '../storage.js'
import { tidyName } from './names.js'
import { nameMax, type People } from './people.js'

/** `name` for a person who is new to the room, or `user` for one of its people. */
export type NameAnswer = { readonly name: string } | { readonly user: string }

/** Asks the person at this page. It gets the room's people as they are when it is called. */
export type AskName = (people: People) => NameAnswer | Promise<NameAnswer>

/** Undefined stands for the browser's id. */
export function readUser(address: string): string | undefined {
  return readText('sessionStorage', keyOf(address)) || readText('localStorage', keyOf(address)) || undefined
}

/** A tab that is another person keeps its choice to itself. Returns false if the storage has refused. */
export function storeUser(address: string, user: string, write: typeof keepText = writeText): boolean {
  const key = keyOf(address)
  return write(readText('sessionStorage', key) ? 'sessionStorage' : 'localStorage', key, user)
}

/** Empty if this browser has given no name. */
export function readLastName(): string {
  return readText('localStorage', lastNameKey) ?? ''
}

/** The name of a tab that is another person does not count. */
export function storeLastName(address: string, name: string): void {
  if (!readText('sessionStorage', keyOf(address))) keepText('localStorage', lastNameKey, name)
}

/** Makes this tab a new user from its next load on. Returns a function that undoes it, or null if the storage has refused. */
export function becomeAnotherInTab(address: string): (() => void) | null {
  const key = keyOf(address)
  const before = readText('sessionStorage', key)
  return writeText('sessionStorage', key, crypto.randomUUID()) ? () => writeText('sessionStorage', key, before) : null
}

/** Checks what an app's `askName` has resolved with. Throws `TypeError`, `RangeError` or `LimitExceededError`. */
export function checkAnswer(answer: unknown, people: People): NameAnswer {
  const { name, user } = checkObject(answer, 'the result of askName')
  if ((name === undefined) === (user === undefined))
    throw new TypeError('the result of askName: expected either { name } or { user }')
  if (user !== undefined) {
    if (people.has(user as string)) return { user: user as string }
    throw new RangeError("the user from askName: expected a key of the room's people")
  }
  const tidy = checkText(typeof name === 'string' ? tidyName(name) : name, 'the name from askName', 'name', nameMax)
  if (tidy === '') throw new RangeError('the name from askName: expected at least one letter, got none')
  return { name: tidy }
}
