import { decodeValue, encodeValue, type Storable } from '../../shared/value.js'
import { LimitExceededError } from '../errors.js'
import { type Observable, ObservableValue } from '../observable.js'
import type { Scope } from '../scope.js'
import { keepMap } from '../unchanged.js'
import type { Declarations, Field } from './declarations.js'

/**
 * Largest encoded state, bytes. A state such as a cursor or a selection is sent whole, up to 20
 * times a second.
 */
export const stateBytesMax = 4_096

/**
 * The present state of each page of the room, by peer id, this page included: cursors, selections,
 * or that a person types. Works without a quorum. The state of a page ends when the page is closed,
 * reloaded, has crashed, or is in the back/forward cache.
 */
export interface Presence<S> extends Observable<ReadonlyMap<string, S>> {
  /**
   * Sets the state of this page; `undefined` removes it. Other pages get the newest state, at most
   * 20 times a second. The state ends when `leave()` is called on the room through which it was
   * declared. If another handle has updated one of its fields, it passes to that handle instead.
   *
   * Throws `TypeError` if the state cannot be encoded, `LimitExceededError` if it has more than 4
   * KiB encoded, and `RoomLeftError`.
   */
  declare(state: (S & Storable<S>) | undefined): void
  /**
   * Merges `part` into this page's state, one level deep. Without a state, `part` becomes the
   * state. `leave()` takes back only the fields that were set through its room. Throws as `declare` does, and `TypeError` if either is not a plain object.
   */
  update(part: Partial<S & Storable<S>>): void
}

/** The present peer id of a page. It changes when the room merges with another one. */
export interface Identity {
  readonly peerId: string
  onpeerchange(listener: () => void): () => void
}

/**
 * Each state is decoded once, so that an unchanged state stays the same object. Null if the bytes
 * are not a value.
 */
const decoded = new WeakMap<Uint8Array, { readonly state: unknown } | null>()

export class RoomPresence<S> extends ObservableValue<ReadonlyMap<string, S>> implements Presence<S> {
  readonly #scope: Scope

  constructor(scope: Scope, identity: Identity) {
    const { declarations } = scope.connection
    const states = () => statesOf<S>(declarations, identity.peerId)
    super(states())
    this.#scope = scope
    const show = () => this.set(keepMap(this.current, states()))
    const stop = [declarations.listen('state', show), identity.onpeerchange(show)]
    scope.whenLeft(() => {
      for (const end of stop) end()
      this.#takeBack()
      this.end()
    })
  }

  declare(state: (S & Storable<S>) | undefined): void {
    const bytes = state === undefined ? null : encodeValue(state, 'state')
    const copy = bytes && decodeValue(bytes)
    const fields = kindOf(copy) === 'Object' ? this.#fieldsOf(copy as object) : []
    this.#declare(bytes, fields)
    this.#scope.connection.declarations.declared = { keys: fields.map(([key]) => key), by: this.#scope }
  }

  update(part: Partial<S & Storable<S>>): void {
    const { declarations } = this.#scope.connection
    const own = declarations.own('state')
    if (own) plainObjectOf(own, 'the declared state')
    const given = plainObjectOf(encodeValue(part, 'part'), 'part')
    const kept = declarations.fields.filter(([key, , by]) => by !== this.#scope || !Object.hasOwn(given, key))
    const fields = [...kept, ...this.#fieldsOf(given)]
    this.#declare(encodeFields(fields), fields)
  }

  #fieldsOf(part: object): Field[] {
    return Object.entries(part).map((entry) => [...entry, this.#scope])
  }

  #declare(bytes: Uint8Array | null, fields: readonly Field[]): void {
    if (bytes && bytes.byteLength > stateBytesMax) {
      const message = `state: expected at most ${stateBytesMax} bytes encoded, got ${bytes.byteLength}`
      throw new LimitExceededError(message, 'presenceBytes', stateBytesMax)
    }
    this.#scope.check()
    const { declarations } = this.#scope.connection
    declarations.fields = fields
    declarations.declare('state', bytes, fields[0]?.[2] ?? this.#scope)
  }

  #takeBack(): void {
    const { declarations } = this.#scope.connection
    const fields = declarations.fields.filter(([, , by]) => by !== this.#scope)
    const { declared } = declarations
    const isDeclared = ([key]: Field) => declared?.keys.includes(key)
    // A handle that has updated a declared field continues that state, as the next route of an app does.
    const heir = fields.filter(isDeclared).pop()?.[2]
    if (heir && declared?.by === this.#scope) {
      declared.by = heir
      const own = declarations.fields.filter((field) => field[2] === this.#scope && isDeclared(field))
      fields.unshift(...own.map(([key, value]): Field => [key, value, heir]))
    }
    // A field that comes back can be larger than the one that has hidden it.
    while (encodeFields(fields).byteLength > stateBytesMax) fields.shift()
    declarations.fields = fields
    if (fields[0]) declarations.declare('state', encodeFields(fields), fields[0][2])
    else declarations.takeBack('state', this.#scope)
  }
}

function encodeFields(fields: readonly Field[]): Uint8Array {
  return encodeValue(Object.fromEntries(fields), 'state')
}

function kindOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice(8, -1)
}

function plainObjectOf(bytes: Uint8Array, name: string): object {
  const value = decodeValue(bytes)
  const kind = kindOf(value)
  if (kind !== 'Object') throw new TypeError(`${name}: expected a plain object, got ${kind}`)
  return value as object
}

function statesOf<S>(declarations: Declarations, self: string): ReadonlyMap<string, S> {
  const states = new Map<string, S>()
  const add = (peerId: string, body: Uint8Array) => {
    const known = decode(body)
    if (known) states.set(peerId, known.state as S)
  }
  const own = declarations.own('state')
  if (own) add(self, own)
  for (const [peerId, { body }] of declarations.others('state')) add(peerId, body)
  return states
}

function decode(body: Uint8Array): { readonly state: unknown } | null {
  let known = decoded.get(body)
  if (known !== undefined) return known
  try {
    known = { state: decodeValue(body) }
  } catch {
    known = null
  }
  decoded.set(body, known)
  return known
}
