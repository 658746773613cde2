/** Turns an export into the content of a version. */
import { InvalidExportError } from '../client/errors.js'
import type { NamedValues } from '../contract/backup.js'
import { type Backup, decodeBackup, encodeBackup } from '../host/backup/format.js'
import { idOf } from '../mailbox/copies/seal.js'
import { compareStrings, decode, encode } from '../shared/codec.js'
import { joinUpdates } from '../shared/join-updates.js'
import { isPerson } from '../shared/people.js'
import { decodeValue, encodeValue } from '../shared/value.js'
import { readUpdate, type Update } from '../shared/yjs-update.js'

export interface State {
  /** An export in which each Yjs document is one update without deleted content. */
  readonly body: Uint8Array
  /** Equal in all browsers that have this state. */
  readonly digest: string
  /** The bytes of its names, values and Yjs content. */
  readonly size: number
}

/** A damaged update of a document is left out, since no editor shows it either. */
export async function stateOf(exported: Uint8Array): Promise<State> {
  const backup = readOwnExport(exported)
  const { keys, counters } = backup
  const { variables, documents, size } = contentOf(backup)
  const sorted = [...keys].sort(([a], [b]) => compareStrings(a, b))
  const joined = documents.map(({ name, update }) => [name, encodeValue([update])] as const)
  return {
    body: encodeBackup({ revision: 0, keys, counters, variables, documents: joined }),
    digest: await idOf(encode([sorted, counters, variables, documents.map(({ mark }) => mark)])),
    size,
  }
}

export interface Content {
  readonly variables: NamedValues
  readonly documents: readonly {
    readonly name: string
    readonly update: Uint8Array
    readonly structs: Update['structs']
    readonly size: number
    readonly mark: unknown
  }[]
  readonly size: number
}

/** Has the `size` that `stateOf` would give, at a part of its cost. */
export function contentOf({ keys, variables: all, documents: raw = [] }: Backup): Content {
  // A restore must not take the name of a person who has come since.
  const variables = all.filter(([name]) => !isPerson(name))
  const documents = raw.flatMap(([name, bytes]) => {
    const update = joinUpdates([], decodeValue(bytes) as Uint8Array[], false).updates[0] as Uint8Array
    const { structs, deletions } = readUpdate(update)
    const size = [...structs.values()].flat().reduce((sum, { content }) => sum + content.length, 0)
    // Browsers split the same insertions in different places, so the digest has only how far each client has got.
    const ends = [...structs].map(([client, all]) => [client, all.reduce((sum, { length }) => sum + length, 0)])
    return structs.size > 0 ? [{ name, update, structs, size, mark: [name, ends, [...deletions]] }] : []
  })
  const sizes = [...keys, ...variables].map(([name, value]) => name.length + value.length)
  return {
    variables,
    documents,
    size: [...sizes, ...documents.map(({ size }) => size)].reduce((sum, size) => sum + size, 0),
  }
}

/** For an export that this page has just made. It skips the checks of `readBackup`, which take most of its time. */
export function readOwnExport(exported: Uint8Array): Backup {
  const [, format, , body] = decode(exported) as [string, number, number, Uint8Array]
  return format === 1 ? (decode(body) as Backup) : readBackup(exported)
}

/** Throws `InvalidExportError`. */
export function readBackup(bytes: Uint8Array): Backup {
  try {
    return decodeBackup(bytes)
  } catch (error) {
    const { message, failure } = error as Error & { failure?: { details?: { reason?: InvalidExportError['reason'] } } }
    throw new InvalidExportError(message, failure?.details?.reason ?? 'damaged')
  }
}
