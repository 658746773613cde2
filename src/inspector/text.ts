/** The text of the inspector, with the app's own data marked, so that a report can leave it out. */
import type { Value } from '../shared/value.js'

/** A string is Comity's own text. `name` names a lock, a key or the like. `value` previews a value of the app. */
export type Piece = string | { readonly name: string } | { readonly value: string }
export type Text = readonly Piece[]

/** The longest preview of a value or a name, UTF-16 code units: a few lines of a cell. */
const previewMax = 160

/** The text as the panel shows it. */
export function shown(text: Text): string {
  return text
    .map((piece) => (typeof piece === 'string' ? piece : 'name' in piece ? cut(piece.name) : piece.value))
    .join('')
}

export function cut(text: string): string {
  return text.length > previewMax ? `${text.slice(0, previewMax)}…` : text
}

/** The beginning of a value, written much like JSON. The work is bounded whatever its size. */
export function preview(value: unknown): { readonly value: string } {
  let text = ''
  for (const token of tokensOf(value as Value)) {
    text += token
    if (text.length > previewMax) break
  }
  return { value: cut(text) }
}

function* tokensOf(value: Value): Generator<string> {
  if (typeof value === 'string') yield JSON.stringify(value.slice(0, previewMax))
  else if (typeof value === 'bigint') yield `${value}n`
  else if (typeof value !== 'object' || value === null) yield String(value)
  else if (value instanceof Date) yield `Date(${value.toJSON()})`
  else if (value instanceof ArrayBuffer || ArrayBuffer.isView(value))
    yield `${value[Symbol.toStringTag]}(${size(value.byteLength)})`
  else if (Array.isArray(value)) yield* listOf('[', value, tokensOf, ']')
  else if (value instanceof Set) yield* listOf('Set {', value, tokensOf, '}')
  else if (value instanceof Map) yield* listOf('Map {', value, ([key, one]) => pairOf(tokensOf(key), one), '}')
  else yield* listOf('{', Object.entries(value), ([key, one]) => pairOf([key], one), '}')
}

function* pairOf(key: Iterable<string>, value: Value): Generator<string> {
  yield* key
  yield ': '
  yield* tokensOf(value)
}

function* listOf<T>(
  open: string,
  items: Iterable<T>,
  write: (item: T) => Iterable<string>,
  close: string,
): Generator<string> {
  yield open
  let separator = ''
  for (const item of items) {
    yield separator
    yield* write(item)
    separator = ', '
  }
  yield close
}

/** Such as `12 B` or `1.5 KiB`. */
export function size(bytes: number): string {
  if (bytes < 1024) return `${bytes} B`
  const [unit, name] = bytes < 1024 ** 2 ? [1024, 'KiB'] : [1024 ** 2, 'MiB']
  return `${Number((bytes / unit).toFixed(1))} ${name}`
}

/** Such as `12 s` or `3 min`. */
export function duration(ms: number): string {
  const seconds = Math.floor(ms / 1_000)
  return seconds < 120 ? `${seconds} s` : `${Math.floor(seconds / 60)} min`
}

/** Such as `1 member` or `2 members`. */
export function count(number: number, noun: string): string {
  return `${number} ${noun}${number === 1 ? '' : 's'}`
}
