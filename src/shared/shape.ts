/**
 * Checks the messages that a page gets from the network. The worker and the servers use valibot, but a
 * page would have to download a second copy of it before its first lock.
 */

/** Returns the value without the fields that the shape does not name. Throws a `Mismatch` otherwise. */
export type Shape<T> = (value: unknown) => T
export type Of<S> = S extends Shape<infer T> ? T : never

type Fields = Readonly<Record<string, Shape<unknown>>>
type Flat<T> = { [K in keyof T]: T[K] }
type OptionalKeys<F> = { [K in keyof F]: undefined extends Of<F[K]> ? K : never }[keyof F]
type ObjectOf<F> = Flat<
  { -readonly [K in Exclude<keyof F, OptionalKeys<F>>]: Of<F[K]> } & {
    -readonly [K in OptionalKeys<F>]?: Exclude<Of<F[K]>, undefined>
  }
>

export class Mismatch extends Error {
  /** The keys that lead to the first wrong value. Empty if that is the value itself. */
  readonly path: string[] = []
}

/** The shape of the values that pass the test. */
export function where<T>(test: (value: unknown) => boolean): Shape<T> {
  return (value) => {
    if (!test(value)) throw new Mismatch()
    return value as T
  }
}

/** A text of `min` to `max` UTF-16 code units. */
export function text(max: number = Number.POSITIVE_INFINITY, min = 0): Shape<string> {
  return where((value) => typeof value === 'string' && value.length >= min && value.length <= max)
}

export function number(min: number = Number.NEGATIVE_INFINITY, max: number = Number.POSITIVE_INFINITY): Shape<number> {
  return where((value) => typeof value === 'number' && value >= min && value <= max)
}

export function integer(min = 0, max: number = Number.MAX_SAFE_INTEGER): Shape<number> {
  return where((value) => Number.isInteger(value) && (value as number) >= min && (value as number) <= max)
}

export const boolean: Shape<boolean> = /* @__PURE__ */ where((value) => typeof value === 'boolean')

export function literal<const T>(only: T): Shape<T> {
  return where((value) => value === only)
}

export function nullable<T>(shape: Shape<T>): Shape<T | null> {
  return (value) => (value === null ? null : shape(value))
}

/** For a field that may be absent. */
export function optional<T>(shape: Shape<T>): Shape<T | undefined> {
  return (value) => (value === undefined ? undefined : shape(value))
}

/** An array of at most `max` items. */
export function list<T>(item: Shape<T>, max: number = Number.POSITIVE_INFINITY): Shape<T[]> {
  return (value) => {
    if (!Array.isArray(value) || value.length > max) throw new Mismatch()
    return value.map((_item, index) => field(value, String(index), item))
  }
}

/** An array with these two items at its start. */
export function pair<A, B>(first: Shape<A>, second: Shape<B>): Shape<[A, B]> {
  return (value) => {
    if (!Array.isArray(value)) throw new Mismatch()
    return [field(value, '0', first), field(value, '1', second)]
  }
}

export function object<F extends Fields>(fields: F): Shape<ObjectOf<F>> {
  return (value) => {
    const entries = Object.entries(fields).map(([key, shape]) => [key, field(value, key, shape)])
    return Object.fromEntries(entries.filter(([, read]) => read !== undefined))
  }
}

/** An object whose field `tag` names one of the cases, and which has the fields of that case. */
export function variant<Tag extends string, C extends Readonly<Record<string, Fields>>>(
  tag: Tag,
  cases: C,
): Shape<{ [Name in keyof C]: Flat<Record<Tag, Name> & ObjectOf<C[Name]>> }[keyof C]> {
  const known = where<string>((name) => typeof name === 'string' && Object.hasOwn(cases, name))
  return (value) => object({ [tag]: known, ...cases[field(value, tag, known)] })(value) as never
}

/** What the shape returns, or undefined if the value does not have it. */
export function fitting<T>(shape: Shape<T>, value: unknown): T | undefined {
  try {
    return shape(value)
  } catch (error) {
    if (error instanceof Mismatch) return undefined
    throw error
  }
}

function field<T>(parent: unknown, key: string, shape: Shape<T>): T {
  if (typeof parent !== 'object' || parent === null) throw new Mismatch()
  try {
    return shape((parent as Record<string, unknown>)[key])
  } catch (error) {
    if (error instanceof Mismatch) error.path.unshift(key)
    throw error
  }
}
