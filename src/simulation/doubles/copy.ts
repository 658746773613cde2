/**
 * Copies a message as `structuredClone` does, in the realm of this module. Under jsdom that function
 * is missing, or returns a `Uint8Array` of another realm, which the codecs refuse.
 */
export function copyOf<T>(value: T): T {
  return copy(value, new Map()) as T
}

function copy(value: unknown, copies: Map<object, unknown>): unknown {
  if (typeof value === 'function' || typeof value === 'symbol') refuse(typeof value)
  if (typeof value !== 'object' || value === null) return value
  if (!copies.has(value)) copies.set(value, copyObject(value, copies))
  return copies.get(value)
}

function copyObject(value: object, copies: Map<object, unknown>): unknown {
  const inner = (item: unknown): unknown => copy(item, copies)
  if (Array.isArray(value)) return Array.from(value, inner)
  const kind = Object.prototype.toString.call(value).slice(8, -1)
  switch (kind) {
    case 'Object':
      return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, inner(item)]))
    case 'Uint8Array':
      return new Uint8Array(value as Uint8Array)
    case 'ArrayBuffer':
      return new Uint8Array(new Uint8Array(value as ArrayBuffer)).buffer
    case 'Map':
      return new Map(Array.from(value as Map<unknown, unknown>, ([key, item]) => [inner(key), inner(item)]))
    case 'Set':
      return new Set(Array.from(value as Set<unknown>, inner))
    default:
      return refuse(kind)
  }
}

function refuse(kind: string): never {
  throw new TypeError(`a simulated message cannot hold a ${kind}`)
}
