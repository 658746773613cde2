/** What a restore changes, and what it leaves as it is. */
import type { NamedValues } from '../contract/backup.js'
import type { Backup } from '../host/backup/format.js'
import { isSameBytes } from '../shared/same-bytes.js'
import { isTaskOf } from '../shared/task-keys.js'

export interface Change {
  readonly name: string
  /** The encoded values in the version and now. */
  readonly was: Uint8Array | undefined
  readonly is: Uint8Array | undefined
}

export type Changes = Readonly<Record<'keys' | 'variables' | 'documents', readonly Change[]>>

/** The tickets of guests have to stay revoked, and a game's keys belong to its reducer. */
const ofLibrary = /^(comity:|reducer\/)/
/** The key of a booking: a calendar's guard, which each booking writes, and an id. */
const ofBooking = /^(.+booking:)[\w-]+$/s

/** The guard of the calendar that a key seems to be a booking of. Mistaking an app's key for one does no harm. */
export function calendarOf(key: string): string | undefined {
  return ofBooking.exec(key)?.[1]
}

/** False for what a restore leaves as it is. `queues` are prefixes: their tasks stay, so that none runs twice. */
export function isRestored(kind: keyof Changes, name: string, queues: readonly string[]): boolean {
  if (kind === 'documents') return true
  return !ofLibrary.test(name) && !(kind === 'keys' && queues.some((queue) => isTaskOf(queue)(name)))
}

/** The differences that a restore of `old` writes. */
export function changesBetween(
  old: Backup,
  present: Backup,
  queues: readonly string[],
  only: (name: string) => boolean = () => true,
): Changes {
  const of = (kind: keyof Changes): Change[] =>
    changesOf(old[kind], present[kind]).filter(({ name }) => isRestored(kind, name, queues) && only(name))
  return { keys: of('keys'), variables: of('variables'), documents: of('documents') }
}

/** Those that free space come first, so that a room that fits in the end fits on the way. */
function changesOf(old: NamedValues = [], present: NamedValues = []): Change[] {
  const [before, now] = [new Map(old), new Map(present)]
  const grows = ({ was, is }: Change): number => Number((was?.length ?? 0) >= (is?.length ?? 0)) + Number(Boolean(was))
  return [...new Set([...before.keys(), ...now.keys()])]
    .map((name) => ({ name, was: before.get(name), is: now.get(name) }))
    .filter(({ was, is }) => !(was && is && isSameBytes(was, is)))
    .sort((a, b) => grows(a) - grows(b))
}
