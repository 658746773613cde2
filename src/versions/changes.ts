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

/** The differences that a restore of `old` writes. `queues` are prefixes: their tasks stay, so that none runs twice. */
export function changesBetween(
  old: Backup,
  present: Backup,
  queues: readonly string[],
  only: (name: string) => boolean = () => true,
): Changes {
  const tests = queues.map(isTaskOf)
  const isTask = (key: string): boolean => tests.some((test) => test(key))
  return {
    keys: changesOf(old.keys, present.keys).filter(({ name }) => !ofLibrary.test(name) && !isTask(name) && only(name)),
    variables: changesOf(old.variables, present.variables).filter(({ name }) => !ofLibrary.test(name) && only(name)),
    documents: changesOf(old.documents, present.documents).filter(({ name }) => only(name)),
  }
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
