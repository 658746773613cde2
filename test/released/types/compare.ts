/**
 * Finds what a program that was written against old exports can no longer do with new ones.
 *
 * The compiler's own assignability does not serve: it takes two copies of a class with private fields for unrelated,
 * allows an optional member to vanish, and lets a method narrow its parameters. So this walks both types member by member.
 */
import {
  type Checker,
  ModifierFlags,
  type Symbol as Name,
  type Signature,
  SignatureKind,
  SymbolFlags,
  type Type,
  TypeFlags,
} from 'typescript/sync'
import type { Exports } from './declarations.js'

/** Whether the program builds a value of the type, or reads one that it was given. A parameter turns one into the other. */
type Use = 'builds' | 'reads'

export interface Break {
  readonly kind: 'is gone' | 'is required now' | 'no longer takes' | 'may now be'
  /** Such as `KeepLimits.rooms`. It starts at the nearest type that has a name. */
  readonly path: string
  readonly detail?: string
}

/** Returns the breaks, each once. A program is taken to build each exported type whose name is not in `libraryBuilt`. */
export function findBreaks(checker: Checker, old: Exports, now: Exports, libraryBuilt: ReadonlySet<string>): Break[] {
  const comparison = new Comparison(checker, libraryBuilt)
  const breaks = [...old].flatMap(([key, name]) => comparison.ofExports(name, now.get(key), key))
  return [...new Map(breaks.map((one) => [textOf(one), one])).values()]
}

export function textOf({ path, kind, detail }: Break): string {
  return [path, kind, detail].filter(Boolean).join(' ')
}

class Comparison {
  readonly #checker: Checker
  readonly #libraryBuilt: ReadonlySet<string>
  /** Each pair of types is compared once, which also ends the walk through a recursive type. */
  readonly #seen = new Set<string>()
  /** The compiler is another process, so its answers are kept. */
  readonly #members = new Map<Type, Map<string, Name>>()
  readonly #types = new Map<Name, Type | undefined>()
  readonly #texts = new Map<Type, string>()

  constructor(checker: Checker, libraryBuilt: ReadonlySet<string>) {
    this.#checker = checker
    this.#libraryBuilt = libraryBuilt
  }

  ofExports(old: Name, now: Name | undefined, key: string): Break[] {
    const has = (name: Name | undefined, meaning: SymbolFlags): boolean => ((name?.flags ?? 0) & meaning) !== 0
    const [isValue, isType] = [has(old, SymbolFlags.Value), has(old, SymbolFlags.Type)]
    if (!now || (isValue && !has(now, SymbolFlags.Value)) || (isType && !has(now, SymbolFlags.Type)))
      return [{ kind: 'is gone', path: key }]
    const breaks = isValue ? this.#ofTypes(this.#typeOf(old), this.#typeOf(now), 'reads', old.name) : []
    if (!isType) return breaks
    const [before, after] = [this.#checker.getDeclaredTypeOfSymbol(old), this.#checker.getDeclaredTypeOfSymbol(now)]
    breaks.push(...this.#ofTypes(before, after, 'reads', old.name))
    if (!this.#libraryBuilt.has(old.name)) breaks.push(...this.#ofTypes(before, after, 'builds', old.name))
    return breaks
  }

  #ofTypes(old: Type, now: Type, use: Use, at: string): Break[] {
    if (old.id === now.id || now.flags & TypeFlags.Any) return []
    const name = ownNameOf(old)
    // A program gets an instance of a class from its constructor.
    if (use === 'builds' && (this.#libraryBuilt.has(name ?? '') || (isInstance(old) && isInstance(now)))) return []
    const key = `${old.id} ${now.id} ${use}`
    if (this.#seen.has(key)) return []
    this.#seen.add(key)
    if (old.isTypeParameter() && now.isTypeParameter())
      return use === 'builds' ? this.#ofTypes(this.#boundOf(old), this.#boundOf(now), use, at) : []
    const [before, after] = [this.#alternativesBeside(old, now), this.#alternativesBeside(now, old)]
    // A result of a new type parameter has the type that the program has passed in.
    if (use === 'reads' && hasParameter(now) && !hasParameter(old)) return []
    if (before[0] === old && after[0] === now && isStructured(old) && isStructured(now))
      return this.#ofStructures(old, now, use, name ?? at)
    const breaks = this.#ofAlternatives(before, after, use, name ?? at)
    // Many members have a pair such as `string` and `number`, and each of them is a break of its own.
    if (name === undefined && breaks.length > 0) this.#seen.delete(key)
    return breaks
  }

  /** A type parameter stands for its constraint if the other type has none. */
  #alternativesBeside(type: Type, other: Type): readonly Type[] {
    const all = alternativesOf(type)
    if (hasParameter(other)) return all
    return all.flatMap((one) => (one.isTypeParameter() ? alternativesOf(this.#boundOf(one)) : one))
  }

  #boundOf(parameter: Type): Type {
    return this.#checker.getBaseConstraintOfType(parameter) ?? this.#checker.getUnknownType()
  }

  /** Each alternative that the giving side has needs its counterpart on the taking side. */
  #ofAlternatives(old: readonly Type[], now: readonly Type[], use: Use, path: string): Break[] {
    const [given, taken] = use === 'builds' ? [old, now] : [now, old]
    return given.flatMap((one): Break[] => {
      const fits = (): boolean => taken.some((other) => this.#checker.isTypeAssignableTo(one, other))
      if (taken.some((other) => other === one || other.flags & TypeFlags.Unknown)) return []
      const other = isStructured(one) && bestOf(taken.filter(isStructured), (other) => this.#likeness(one, other))
      if (!other) return fits() ? [] : [this.#misfit(one, use, path)]
      return use === 'builds' ? this.#ofTypes(one, other, use, path) : this.#ofTypes(other, one, use, path)
    })
  }

  #misfit(given: Type, use: Use, path: string): Break {
    return { kind: use === 'builds' ? 'no longer takes' : 'may now be', path, detail: this.#textOf(given) }
  }

  /** How much two alternatives have in common. Not finite if their tags differ, such as `type: 'set'`. */
  #likeness(one: Type, other: Type): number {
    if (this.#textOf(one) === this.#textOf(other)) return Number.MAX_VALUE
    const [members, others] = [this.#membersOf(one), this.#membersOf(other)]
    let score = (nameOf(one) === nameOf(other) ? 1_000 : 0) - Math.abs(others.size - members.size) / 1_000
    for (const [key, member] of members) {
      const match = others.get(key)
      if (!match || isForeign(member)) continue
      const [mine, theirs] = [alternativesOf(this.#typeOf(member)), alternativesOf(this.#typeOf(match))]
      const isTag = [...mine, ...theirs].every((type) => type.isLiteralType())
      if (isTag && !mine.some((type) => theirs.includes(type))) return Number.NEGATIVE_INFINITY
      score += 1
    }
    return score
  }

  #ofStructures(old: Type, now: Type, use: Use, path: string): Break[] {
    const checker = this.#checker
    const inPairs = (before: readonly Type[], after: readonly Type[]): Break[] =>
      before.flatMap((one, i) => this.#ofTypes(one, after[i] ?? one, use, path))
    // The members of a generic type lead to ever new instances of it, so its declaration and its arguments go apart.
    if (old.isTypeReference() && now.isTypeReference() && old.getTarget() !== old) {
      const [before, after] = [old.getTarget(), now.getTarget()]
      const [was, is] = [checker.getTypeArguments(old), checker.getTypeArguments(now)]
      if (before === after || (before.isTupleType() && after.isTupleType() && was.length === is.length))
        return inPairs(was, is)
      if (ownNameOf(before) !== undefined && ownNameOf(before) === ownNameOf(after))
        return [...this.#ofTypes(before, after, use, path), ...inPairs(was, is)]
    }
    if (old.flags & now.flags & TypeFlags.Instantiable) return inPairs(this.#partsOf(old), this.#partsOf(now))
    const [given, taken] = use === 'builds' ? [old, now] : [now, old]
    if ([old, now].some((type) => type.flags & TypeFlags.Instantiable || isForeignObject(type)))
      return checker.isTypeAssignableTo(given, taken) ? [] : [this.#misfit(given, use, path)]
    return [
      ...this.#ofMembers(old, now, use, path),
      ...this.#ofIndexes(old, now, use, path),
      ...[SignatureKind.Call, SignatureKind.Construct].flatMap((kind) =>
        this.#ofOverloads(checker.getSignaturesOfType(old, kind), checker.getSignaturesOfType(now, kind), use, path),
      ),
    ]
  }

  /** What a type that waits for its type arguments is made of. */
  #partsOf(type: Type): readonly Type[] {
    if (type.isConditionalType())
      return [type.getCheckType(), type.getExtendsType(), type.getTrueType(), type.getFalseType()]
    if (type.isIndexedAccessType()) return [type.getObjectType(), type.getIndexType()]
    return []
  }

  #ofMembers(old: Type, now: Type, use: Use, at: string): Break[] {
    const [before, after] = [this.#membersOf(old), this.#membersOf(now)]
    const breaks: Break[] = []
    for (const [key, member] of before) {
      const [other, path] = [after.get(key), `${at}.${key}`]
      if (!other) breaks.push({ kind: 'is gone', path })
      // Such as those of `EventTarget` or of an array.
      else if (isForeign(member) && isForeign(other)) continue
      else breaks.push(...this.#ofTypes(this.#typeOf(member), this.#typeOf(other), use, path))
    }
    if (use === 'reads') return breaks
    for (const [key, member] of after) {
      const other = before.get(key)
      if (!isOptional(member) && (!other || isOptional(other)))
        breaks.push({ kind: 'is required now', path: `${at}.${key}` })
    }
    return breaks
  }

  #ofIndexes(old: Type, now: Type, use: Use, at: string): Break[] {
    const after = this.#checker.getIndexInfosOfType(now)
    return this.#checker.getIndexInfosOfType(old).flatMap(({ keyType, valueType }): Break[] => {
      const other = after.find((one) => one.keyType.id === keyType.id)
      const path = `${at}[${this.#checker.typeToString(keyType)}]`
      return other ? this.#ofTypes(valueType, other.valueType, use, path) : [{ kind: 'is gone', path }]
    })
  }

  /** Each old overload is compared with the new one that is most like it. */
  #ofOverloads(old: readonly Signature[], now: readonly Signature[], use: Use, path: string): Break[] {
    const wordsOf = (signature: Signature): string[] =>
      signature.getParameters().flatMap((one, i) => [`${i} ${one.name}`, `${i}: ${this.#textOf(this.#typeOf(one))}`])
    const likeness = (one: Signature, other: Signature): number => {
      const [mine, theirs] = [wordsOf(one), wordsOf(other)]
      return mine.filter((word) => theirs.includes(word)).length - Math.abs(mine.length - theirs.length) / 100
    }
    return old.flatMap((one, i): Break[] => {
      const other = old.length === now.length ? now[i] : bestOf(now, (other) => likeness(one, other))
      return other ? this.#ofSignatures(one, other, use, path) : [{ kind: 'is gone', path: `${path}()` }]
    })
  }

  #ofSignatures(old: Signature, now: Signature, use: Use, at: string): Break[] {
    const checker = this.#checker
    const [before, after] = [old.getParameters(), now.getParameters()]
    const turned = use === 'builds' ? 'reads' : 'builds'
    const breaks: Break[] = []
    before.forEach((one, i) => {
      const [other, path] = [after[i], `${at}(${one.name})`]
      if (other) breaks.push(...this.#ofTypes(this.#typeOf(one), this.#typeOf(other), turned, path))
      else breaks.push({ kind: 'is gone', path })
    })
    after.forEach((one, i) => {
      const other = before[i]
      if (use === 'reads' && isRequiredParameter(one) && !(other && isRequiredParameter(other)))
        breaks.push({ kind: 'is required now', path: `${at}(${one.name})` })
    })
    const [gave, gives] = [checker.getReturnTypeOfSignature(old), checker.getReturnTypeOfSignature(now)]
    // No program uses a result that was `void`, and the library uses none that is.
    if (gave && gives && !((use === 'reads' ? gave : gives).flags & TypeFlags.Void))
      breaks.push(...this.#ofTypes(gave, gives, use, `${at}()`))
    return breaks
  }

  /** The public members by name. The compiler numbers the names of symbols, such as `__@iterator@12`. */
  #membersOf(type: Type): Map<string, Name> {
    const known = this.#members.get(type)
    if (known) return known
    const all = this.#checker.getPropertiesOfType(type).filter(isPublic)
    const members = new Map(all.map((member) => [member.name.replace(/^__@(.*)@\d+$/, '[$1]'), member]))
    this.#members.set(type, members)
    this.#askForTypes(all.filter((member) => !isForeign(member)))
    return members
  }

  #typeOf(name: Name): Type {
    if (!this.#types.has(name)) this.#askForTypes([name])
    const type = this.#types.get(name)
    if (!type || type.isErrorType()) throw new Error(`the compiler cannot tell the type of ${name.name}`)
    return type
  }

  #textOf(type: Type): string {
    const text = this.#texts.get(type) ?? this.#checker.typeToString(type)
    this.#texts.set(type, text)
    return text
  }

  #askForTypes(names: readonly Name[]): void {
    const types = names.length > 0 ? this.#checker.getTypeOfSymbol(names) : []
    for (const [i, name] of names.entries()) this.#types.set(name, types[i])
  }
}

/** The first candidate with the highest finite score. */
function bestOf<T>(candidates: readonly T[], scoreOf: (candidate: T) => number): T | undefined {
  const scores = candidates.map(scoreOf)
  const highest = Math.max(...scores)
  return Number.isFinite(highest) ? candidates[scores.indexOf(highest)] : undefined
}

const alternatives = new WeakMap<Type, readonly Type[]>()

/** The members of a union. `A & string` counts as `string`, since `A` is inferred from the program's value. */
function alternativesOf(type: Type): readonly Type[] {
  const bare = (one: Type): Type => {
    const parts = one.isIntersectionType() ? one.getTypes().filter((part) => !part.isTypeParameter()) : []
    return (parts.length === 1 && parts[0]) || one
  }
  const found = alternatives.get(type) ?? (type.isUnionType() ? type.getTypes() : [type]).map(bare)
  alternatives.set(type, found)
  return found
}

function hasParameter(type: Type): boolean {
  return alternativesOf(type).some((one) => one.isTypeParameter())
}

/** False for `string`, `null`, a literal and the like, which all releases share. */
function isStructured(type: Type): boolean {
  const kinds = TypeFlags.Object | TypeFlags.Intersection | TypeFlags.InstantiableNonPrimitive | TypeFlags.Index
  return (type.flags & kinds) !== 0
}

function isInstance(type: Type): boolean {
  return type.isTypeReference() && ((type.getSymbol()?.flags ?? 0) & SymbolFlags.Class) !== 0
}

function nameOf(type: Type): string | undefined {
  return (type.getAliasSymbol() ?? type.getSymbol())?.name
}

/** The name of an interface, class or alias of the package. A `Promise` or a `Partial` has none. */
function ownNameOf(type: Type): string | undefined {
  const name = type.getAliasSymbol() ?? type.getSymbol()
  const isNamed = name && name.flags & (SymbolFlags.Interface | SymbolFlags.Class | SymbolFlags.TypeAlias)
  return isNamed && !isForeign(name) ? name.name : undefined
}

/** True for what the language or another package declares. */
function isForeign(name: Name): boolean {
  return name.declarations[0]?.path.endsWith('.d.ts') === true
}

/** Such as a `Date`, an array or a tuple. */
function isForeignObject(type: Type): boolean {
  const name = type.getSymbol()
  return (type.isTypeReference() || type.isClassOrInterface()) && (!name || isForeign(name))
}

function isOptional(member: Name): boolean {
  return (member.flags & SymbolFlags.Optional) !== 0
}

function isPublic(member: Name): boolean {
  if (/^(__)?#/.test(member.name)) return false
  if (isForeign(member) || !((member.getParent()?.flags ?? 0) & SymbolFlags.Class)) return true
  const { modifierFlags = 0 } = (member.valueDeclaration?.resolve() ?? {}) as { modifierFlags?: number }
  return (modifierFlags & ModifierFlags.Private) === 0
}

function isRequiredParameter(parameter: Name): boolean {
  const node = parameter.valueDeclaration?.resolve() as Partial<Record<string, unknown>> | undefined
  return !(node?.['questionToken'] ?? node?.['initializer'] ?? node?.['dotDotDotToken'])
}
