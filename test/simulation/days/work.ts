/** A piece of work, and whether a page's screen has it. */
import type { Unmerged, Value } from '../../../src/index.js'

/** The calls that win something: only one person may get that seat, slot or number. */
export const wins = ['seat', 'booking', 'ticket', 'token', 'phase', 'vote'] as const
/** The calls that a page may make without the others (X10). */
export const writes = ['note', 'deletion', 'own', 'shared', 'list', 'edit', 'variable', 'move', 'text'] as const

/** `fenced` is a write under a lock that its page holds for some seconds. `swap` compares the key of `shared` with a revision. */
export type Kind = (typeof wins)[number] | (typeof writes)[number] | 'fenced' | 'swap'

/** The times are true ms. */
export interface Work {
  /** Such as `Ann3`. It is also the value that the work writes. */
  readonly id: string
  readonly kind: Kind
  /** The person's browser. It has another name after each logout, and each loss of its storage. */
  readonly browser: string
  readonly begunAt: number
  /** Its key, or the name of its variable or document. */
  key: string
  /** What it has won: the number of a seat, slot, ticket, token or phase. */
  number?: number
  /** The round that its page showed at the call of a lasting vote. */
  round?: string
  /** The value for which the revision of a `swap` stands. Undefined if the key was absent. */
  expected?: Value | undefined
  /** When the page handed a write to the library. Undefined again once that call has settled. */
  typedAt?: number | undefined
  /** When its call resolved. */
  doneAt?: number
  /** When a page of its browser first said `local` after it, and `saved`. A logout with `ifSaved` counts as `saved`. */
  localAt?: number
  savedAt?: number
  /** It counts as `local` since its page has ended, which was at least a second after it. */
  hasOutlastedTab?: true
  /** Its call has rejected, and it counts as `local` since then. */
  hasRejected?: true
  /** A lost hold has refused it, so it may only be listed. */
  isRefused?: true
  /** It was typed before its page was first ready, while the screen lacked the browser's last value of that key, or behind such a write. */
  isBlind?: true
  /** A person has begun to delete this note. */
  isDeleted?: true
  /** A page has shown it in `room.unmerged`, or in a game's `dropped`. */
  isListed?: true
  /** A person has dismissed its entry, or that of a later value of its key. */
  isDismissed?: true
  /** Another browser has voted during its call. Otherwise a win is in the box once its call has resolved. */
  hadCompany?: true
  /** When its history ended while the box failed. It may then become a conflict, until a page shows it as saved again. */
  mergedAt?: number | undefined
}

/** What a page shows. A part is absent if the page has not opened or loaded it. */
export interface Screen {
  readonly store?: ReadonlyMap<string, { readonly value: Value }> | undefined
  readonly variables?: ReadonlyMap<string, Value | undefined>
  readonly texts?: ReadonlyMap<string, string>
  readonly moves?: readonly string[] | undefined
  readonly unmerged?: readonly Pick<Unmerged, 'kind' | 'key' | 'variable' | 'value' | 'reason'>[]
  readonly dropped?: readonly string[] | undefined
}

/** Whether the manual lets this saved work be listed, or its win be repeated. */
export function isExcused({ mergedAt }: Work): boolean {
  return mergedAt !== undefined
}

export function isWin({ kind }: Work): boolean {
  return wins.some((one) => one === kind)
}

/** True for a ticket, a token, or the phase of either barrier. Each has to be above all earlier ones. */
export function rises({ kind }: Work): boolean {
  return kind === 'ticket' || kind === 'token' || kind === 'phase' || kind === 'vote'
}

/** True if later work may put another value in its place. */
export function isReplaceable({ kind }: Work): boolean {
  return kind === 'own' || kind === 'shared' || kind === 'swap' || kind === 'variable'
}

/** The value that the screen has in the work's place, if later work may replace that value. */
export function replaceableValue(work: Work, screen: Screen): Value | undefined {
  if (work.kind === 'variable') return screen.variables?.get(work.key)
  return isReplaceable(work) ? screen.store?.get(work.key)?.value : undefined
}

/** Undefined if that part of the screen is not open. No screen shows a ticket. */
export function isOnScreen({ id, kind, key }: Work, { store, variables, texts, moves }: Screen): boolean | undefined {
  if (kind === 'move') return moves?.includes(id)
  if (kind === 'text') return texts?.get(key)?.includes(wordOf(id))
  if (kind === 'variable') return variables?.has(key) ? variables.get(key) === id : undefined
  if (!store || kind === 'ticket') return undefined
  if (kind === 'deletion' || kind === 'booking') return store.has(key) === (kind === 'booking')
  const value = store.get(key)?.value
  return kind === 'list' || kind === 'edit' ? String(value).includes(wordOf(id)) : value === id
}

/**
 * Whether the screen lists the work as not merged. A listed text also has the words from before the split. Those count
 * only with `isAnyWord`, and otherwise only its last word does.
 */
export function isOnList({ id, kind, key }: Work, { unmerged = [], dropped }: Screen, isAnyWord: boolean): boolean {
  if (kind === 'move') return dropped?.includes(id) ?? false
  return unmerged.some((write) => {
    if ((write.variable ?? write.key) !== key || write.reason === 'pending' || write.kind === 'counter') return false
    if (kind === 'deletion' || write.kind === 'deletion') return kind === write.kind
    if (kind !== 'list' && kind !== 'edit') return kind === 'booking' || write.value === id
    return isAnyWord ? String(write.value).includes(wordOf(id)) : String(write.value).endsWith(wordOf(id))
  })
}

/** Whether the screen lists the work as waiting for a lock. The room takes or lists it when that lock is free. */
export function isPending(work: Work, { unmerged = [] }: Screen): boolean {
  const waiting = unmerged.filter(({ reason }) => reason === 'pending')
  return isOnList(work, { unmerged: waiting.map((write) => ({ ...write, reason: 'changed' })) }, true)
}

/** What the work adds to a text. */
export function wordOf(id: string): string {
  return `<${id}>`
}

export function describe({ id, kind, key, number }: Work): string {
  return `${id} (${`${kind} ${number ?? key}`.trim()})`
}
