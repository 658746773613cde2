/** The types that an app declares once, and what the signatures of calls and hooks make of them. */
import type { Value } from './value.js'

/**
 * An app adds its types to this interface, by module augmentation. `store`, `variables` and `channels` map names or
 * patterns to types. `presence` and `state` are one type each. A part that is left out takes any name and any `Value`.
 *
 * ```ts
 * declare module 'comity' {
 *   interface Register { store: { title: string; [key: `box/${string}`]: Box } }
 * }
 * ```
 *
 * A prefix gives the types of all declared keys that can begin with it. The compiler does not check whether a declared
 * type can be stored. The exported type `Store` takes any key, and `Room['store']` is the declared one.
 */
// biome-ignore lint/suspicious/noEmptyInterface: only an interface can be augmented
export interface Register {}

/** `Yes` if the app has declared that part, else `No`. */
export type IfDeclared<Part extends string, Yes, No> = Part extends keyof Register ? Yes : No

/** What the app has declared for that part. */
export type Declared<Part extends string, Otherwise = Record<never, never>> =
  Register extends Record<Part, infer Type> ? Type : Otherwise

export type DeclaredState = Declared<'state', Value>
export type DeclaredPresence = Declared<'presence', Value>

/** The declared names and patterns of a part. */
export type KeyOf<Part extends string> = keyof Declared<Part> & string

/** The types of the declared names that can begin with `Prefix`. */
export type Under<Part extends string, Prefix extends string, Key = KeyOf<Part>> =
  Key extends KeyOf<Part>
    ? Key extends `${Prefix}${string}`
      ? Declared<Part>[Key]
      : CanBegin<Key, Prefix> extends true
        ? Declared<Part>[Key]
        : never
    : never

/** Compares a pattern with a prefix, part by part between slashes. The last part of the prefix may be incomplete. */
type CanBegin<Key, Prefix> = Prefix extends Key | ''
  ? true
  : [Key, Prefix] extends [`${infer KeyHead}/${infer KeyRest}`, `${infer Head}/${infer Rest}`]
    ? Head extends KeyHead
      ? CanBegin<KeyRest, Rest>
      : false
    : Key extends `${Prefix & string}${string}`
      ? true
      : false

/** `Prefix` if a declared name can begin with it. */
export type PrefixOf<Part extends string, Prefix extends string> = [Under<Part, Prefix>] extends [never]
  ? KeyOf<Part>
  : Prefix

/** The type of a call without a type argument. In a declared part it is `never`, for which `AnyKey` takes no key. */
export type Unnamed<Part extends string> = IfDeclared<Part, never, Value>

/** Any key, for a call that has a type argument. */
export type AnyKey<T> = { key: string; none: never }[[T] extends [never] ? 'none' : 'key']

/** In a declared part only a type argument gives `T`. If a value could, a wrong one would compile. */
export type Given<Part extends string, T> = IfDeclared<Part, NoInfer<T>, T>

/** The declared types of the calls that check their values with `Storable`. */
export type DeclaredValue =
  Declared<'state', never> | Declared<'presence', never> | Declared<'channels'>[KeyOf<'channels'>]
