const first = {
  join: { merge: 'keys', largeStore: true, warnOfUnsaved: true },
  // Not in Node, since a restarted process must not fork.
  joinInPage: { until: 'local', partition: 'reopen' },
  update: { batch: true },
  variable: { until: 'synced' },
} as const

/** The dated sets of the option `defaults`. A released set never changes: other defaults need a new date. */
const sets: Readonly<Record<'2027-01' | '2027-02', typeof first & { readonly mailbox?: object }>> = {
  '2027-01': first,
  '2027-02': { ...first, mailbox: { witness: true, changes: true } },
}

export type DefaultsDate = keyof typeof sets
export type DefaultSet = (typeof sets)[DefaultsDate]

/** The set of that date, or undefined for undefined. Throws a `TypeError` that names the known dates. */
export function setOf(date: unknown): DefaultSet | undefined {
  if (date === undefined) return undefined
  if (typeof date === 'string' && Object.hasOwn(sets, date)) return sets[date as DefaultsDate]
  throw new TypeError(`options.defaults: expected '${Object.keys(sets).join("' or '")}', got ${String(date)}`)
}

/** The options, with a default for each one that is not given. What is no object is left to the caller's check. */
export function withDefaults<T>(options: T, defaults: object | undefined): T {
  if (!defaults || (options !== undefined && (options === null || typeof options !== 'object'))) return options
  const filled = { ...options } as Record<string, unknown>
  for (const [key, value] of Object.entries(defaults)) filled[key] ??= value
  return filled as T
}
