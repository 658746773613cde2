/** Values under keys in an LMDB database. Each value has a checksum, since LMDB has none. */
import { createHash } from 'node:crypto'
import { deserialize, serialize } from 'node:v8'
import type { RootDatabase } from 'lmdb'
import { damaged, ofOtherRuntime } from './faults.js'

/** Its texts are ASCII. `keyPartOf` makes one of any other text. */
export type Key = (string | number)[]

/** The length of a checksum, bytes: one damaged value in 2^32 passes. */
const checkBytes = 4

/** A short part of a key that stands for a text of any length and content. */
export function keyPartOf(text: string): string {
  return createHash('sha256').update(text, 'utf16le').digest().toString('base64url', 0, 16)
}

/** Reads see what is committed, and throw a `StorageFault` for a damaged value. Writes are only collected. */
export class Records {
  /** In the order of the calls. A null value deletes its key. */
  readonly changes: { readonly key: Key; readonly value: Buffer | null }[] = []
  readonly #database: RootDatabase<Buffer, Key>
  readonly #path: string

  constructor(database: RootDatabase<Buffer, Key>, path: string) {
    this.#database = database
    this.#path = path
  }

  get<T>(key: Key): T | undefined {
    const bytes = this.#database.getBinary(key)
    return bytes && this.#decode<T>(bytes)
  }

  /** The records whose keys begin with the prefix, in the order of the keys. */
  list<T>(prefix: Key): { readonly key: Key; readonly value: T }[] {
    const found = this.#database.getRange({ start: prefix, end: [...prefix, '\uffff'] })
    return Array.from(found, ({ key, value }) => ({ key, value: this.#decode<T>(value) }))
  }

  /** The parts that follow the prefix in its keys, each once and in order. Reads no value. */
  children(prefix: Key): Key[number][] {
    const parts: Key[number][] = []
    for (let start = prefix; ; start = [...prefix, ...parts.slice(-1), '\uffff']) {
      const [key] = this.#database.getKeys({ start, end: [...prefix, '\uffff'], limit: 1 })
      const part = key?.[prefix.length]
      if (part === undefined) return parts
      parts.push(part)
    }
  }

  /** The number of keys that begin with the prefix. */
  count(prefix: Key): number {
    return this.#database.getKeysCount({ start: prefix, end: [...prefix, '\uffff'] })
  }

  /** Takes what `structuredClone` takes. */
  put(key: Key, value: unknown): void {
    const body = serialize(value)
    this.changes.push({ key, value: Buffer.concat([checkOf(body), body]) })
  }

  /** Deletes the records whose keys begin with `from`, with `to`, or with anything between them. */
  delete(from: Key, to: Key = from): void {
    for (const key of this.#database.getKeys({ start: from, end: [...to, '\uffff'] }))
      this.changes.push({ key, value: null })
  }

  #decode<T>(bytes: Uint8Array): T {
    const body = bytes.subarray(checkBytes)
    if (!checkOf(body).equals(bytes.subarray(0, checkBytes))) throw damaged(this.#path, 'a record has a wrong checksum')
    try {
      // The arrays of a deserialized value are views of its input, which LMDB may use again.
      return deserialize(new Uint8Array(body)) as T
    } catch (cause) {
      throw ofOtherRuntime(this.#path, cause)
    }
  }
}

function checkOf(body: Uint8Array): Buffer {
  return createHash('sha256').update(body).digest().subarray(0, checkBytes)
}
