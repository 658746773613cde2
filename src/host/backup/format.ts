/**
 * The bytes of an export: the canonical CBOR of `['comity', format, checksum, body]`. `body` is a
 * byte string with the CBOR of a `Backup`, and `checksum` is its CRC-32. Every later format keeps
 * the first two items.
 */

import * as v from 'valibot'
import type { NamedValues } from '../../contract/backup.js'
import { bytes, integer, natural } from '../../machine/schema.js'
import { crc32 } from '../../raft/snapshots/checksum.js'
import { decode, encode } from '../../shared/codec.js'
import { decodeValue, valueBytesMax } from '../../shared/value.js'
import { HostFailure } from '../failure.js'

/** `keys` is in the order of their last writes. The other lists are sorted by name. */
export interface Backup {
  /** The index at which keys and counters were read. */
  readonly revision: number
  readonly keys: NamedValues
  readonly counters: readonly (readonly [name: string, value: number])[]
  readonly variables: NamedValues
  /** Yjs documents, each as an encoded list of updates. Absent if there is none. */
  readonly documents?: NamedValues | undefined
}

const mark = 'comity'
const format = 1
/** Most CBOR items of an export, without those inside values: a fifth more than those of a full room. */
const itemsMax = 2 ** 18

const values = v.array(v.strictTuple([v.string(), bytes]))
const backupSchema = v.strictObject({
  revision: natural,
  keys: values,
  counters: v.array(v.strictTuple([v.string(), integer])),
  variables: values,
  documents: v.optional(values),
})
const headSchema = v.tupleWithRest([v.literal(mark), natural], v.unknown())

export function encodeBackup(backup: Backup): Uint8Array {
  const body = encode(backup)
  return encode([mark, format, crc32(body), body])
}

/** Throws a `HostFailure` with the code `invalid-export` unless all of it can be read. */
export function decodeBackup(data: Uint8Array): Backup {
  if (data.length === 0) refuse('empty', 'the export is empty')
  const [, found, checksum, body] = orDamaged('is cut off, or was not made by room.export()', () =>
    v.parse(headSchema, decode(data, itemsMax), { abortEarly: true }),
  )
  if (found > format) refuse('newer-format', `the export has format ${found}, and this release reads format ${format}`)
  if (found !== format || !(body instanceof Uint8Array) || crc32(body) !== checksum)
    refuse('damaged', 'the export was altered, since its checksum does not fit')
  return orDamaged('has malformed content', () => {
    const backup = v.parse(backupSchema, decode(body, itemsMax), { abortEarly: true })
    const { keys, counters, variables, documents = [] } = backup
    // A larger value is never imported: `planImport` names the limit.
    for (const [, value] of [...keys, ...variables]) if (value.length <= valueBytesMax) decodeValue(value)
    for (const list of [keys, counters, variables, documents])
      if (new Set(list.map(([name]) => name)).size < list.length) throw new TypeError('a name is repeated')
    return backup
  })
}

function orDamaged<T>(fault: string, read: () => T): T {
  try {
    return read()
  } catch {
    return refuse('damaged', `the export ${fault}`)
  }
}

function refuse(reason: 'empty' | 'damaged' | 'newer-format', fault: string): never {
  throw new HostFailure({ code: 'invalid-export', message: `${fault}: nothing was imported`, details: { reason } })
}
