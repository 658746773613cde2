/** Makes an export of the machine, and turns an export into ordinary commands. */
import type { ImportCommand, ImportPlan, NamedValues } from '../../contract/backup.js'
import { counter, readCounter } from '../../machine/counter/counter.js'
import { counterNameMax, countersMax } from '../../machine/counter/limits.js'
import type { MachineState } from '../../machine/machine.js'
import { storeKeyMax } from '../../machine/store/command.js'
import {
  itemSize,
  largeStoreKeysMax,
  storeBytesMax,
  storeKeysMaxAt,
  transactionBytesMax,
  transactionOpsMax,
} from '../../machine/store/limits.js'
import { listStore } from '../../machine/store/view.js'
import { nameMax, variablesBytesMax, variablesMax } from '../../replica/limits.js'
import { compareStrings } from '../../shared/codec.js'
import { valueBytesMax } from '../../shared/value.js'
import { HostFailure } from '../failure.js'
import { type Backup, encodeBackup } from './format.js'
import { mayHaveDeletedTickets } from './old-tickets.js'

export function exportOf(machine: MachineState, variables: NamedValues, documents: NamedValues): Uint8Array {
  const lasting = listStore(machine, null).filter(({ ephemeral }) => !ephemeral)
  lasting.sort((a, b) => a.revision - b.revision)
  return encodeBackup({
    revision: machine.appliedIndex,
    keys: lasting.map(({ key, value }) => [key, value]),
    counters: [...counter.in(machine)].sort(([a], [b]) => compareStrings(a, b)),
    variables,
    ...(documents.length > 0 && { documents }),
  })
}

/**
 * `present`: the room's variables. Throws a `HostFailure` with the code `limit-exceeded` unless
 * the room can take all of it.
 */
export function planImport(
  machine: MachineState,
  present: NamedValues,
  backup: Backup,
  { overwrite, tickets }: { readonly overwrite: boolean; readonly tickets: boolean },
): ImportPlan {
  const skipped: string[] = []
  /** The entries to write, and all entries of the room afterwards. */
  const choose = <T>(
    entries: readonly (readonly [string, T])[],
    existing: Iterable<readonly [string, T]>,
    isLeftOut?: (name: string) => boolean,
  ) => {
    const after = new Map(existing)
    const isSkipped = (name: string) => (!overwrite && after.has(name)) || isLeftOut?.(name)
    const chosen = entries.filter(([name]) => !isSkipped(name))
    for (const [name] of entries) if (isSkipped(name)) skipped.push(name)
    for (const [name, value] of chosen) after.set(name, value)
    return { chosen, after: [...after] }
  }
  const { items } = machine.store
  const stored = [...items].map(([key, { value }]) => [key, value] as const)
  // No backup knows which of its tickets were revoked later (U6).
  const skipsTickets = !tickets || (!overwrite && mayHaveDeletedTickets(machine, stored, backup.keys))
  const keys = choose(backup.keys, stored, (key) => skipsTickets && key.startsWith('comity:guests/'))
  const counters = choose(backup.counters, counter.in(machine))
  const variables = choose(backup.variables, present)

  check('storeKeys', keys.after.length, largeStoreKeysMax)
  check(
    'storeBytes',
    keys.after.reduce((sum, entry) => sum + itemSize(...entry), 0),
    storeBytesMax,
  )
  check('counters', counters.after.length, countersMax)
  if (variables.chosen.length > 0) {
    check('variables', variables.after.length, variablesMax)
    check(
      'variablesBytes',
      variables.after.reduce((sum, [name, value]) => sum + name.length + value.length, 0),
      variablesBytesMax,
    )
  }
  for (const [name] of keys.chosen) check('storeKey', name.length, storeKeyMax)
  for (const [name] of counters.chosen) check('counterName', name.length, counterNameMax)
  for (const [name] of variables.chosen) check('variableName', name.length, nameMax)
  for (const [, value] of [...keys.chosen, ...variables.chosen]) check('valueBytes', value.length, valueBytesMax)
  // This comes last, so that the caller raises the machine version only for an export that fits then.
  check('storeKeys', keys.after.length, storeKeysMaxAt(machine.version))

  // Values that shrink go first, so that a store that fits in the end fits on the way.
  const grows = ([key, value]: NamedValues[number]): number =>
    Number(value.length >= (items.get(key)?.value.length ?? 0))
  const commands: ImportCommand[] = inBatches(keys.chosen.sort((a, b) => grows(a) - grows(b))).map((batch) => ({
    type: 'store.transact',
    compare: overwrite ? [] : batch.map(([key]) => ({ key, is: '=', revision: 0 })),
    success: batch.map(([key, value]) => ({ type: 'set', key, value, fence: null, ephemeral: false })),
    failure: [],
    fence: null,
  }))
  for (const [name, next] of counters.chosen)
    commands.push({ type: 'counter.compareAndSet', name, expected: readCounter(machine, name), next })
  return { commands, variables: variables.chosen, documents: backup.documents ?? [], skipped }
}

/**
 * Splits the entries into transactions, in which each key counts twice: compared and set. The keys of
 * a transaction ascend, so sorting the room's keys by revision and name gives the order of the export.
 */
function inBatches(entries: NamedValues): NamedValues[] {
  const batches: NamedValues[number][][] = []
  let bytes = 0
  for (const entry of entries) {
    const size = itemSize(...entry) + 2 * entry[0].length
    const last = batches.at(-1)
    const ascends = last && compareStrings(last.at(-1)?.[0] ?? '', entry[0]) < 0
    const fits = ascends && last.length < transactionOpsMax && bytes + size <= transactionBytesMax
    if (fits) last.push(entry)
    else batches.push([entry])
    bytes = fits ? bytes + size : size
  }
  return batches
}

function check(limit: string, needed: number, value: number): void {
  if (needed <= value) return
  const message = `the limit ${limit} is ${value}, and with this export the room would need ${needed}: nothing was imported`
  throw new HostFailure({ code: 'limit-exceeded', message, details: { limit, value } })
}
