/** `room.export()` and `room.import()`. The worker writes and checks the bytes (`host/backup`). */

import type { ImportCommand, NamedValues } from '../contract/backup.js'
import { isPerson } from '../shared/people.js'
import { deletedPrefix } from '../shared/reducer-copy.js'
import { decodeValue, encodeValue, type Value } from '../shared/value.js'
import type { PageDocuments } from './documents/documents.js'
import { LimitExceededError } from './errors.js'
import { optionsOf } from './ignored-options.js'
import type { Scope } from './scope.js'
import { checkConsistency } from './store/arguments.js'
import type { VariableMap } from './variables/map.js'

/** What `room.import()` has done. Neither field counts the names of the room's people. */
export interface ImportResult {
  /** The number of keys, counters, variables and Yjs documents that were written. */
  readonly written: number
  /**
   * The names of those that existed and were left as they are, of the Yjs documents in which deleted content stays
   * deleted, and of the keys of tickets that were left out. The room's own list of deleted games is not named.
   */
  readonly skipped: readonly string[]
}

/** Largest export, bytes: above that of a store and variables at all their limits. Larger data is not sent to the worker. */
export const exportBytesMax = 48 * 1024 * 1024

/** Most commands of an import that are under way together: half of those that the worker lets wait. */
const commandsAtOnce = 8_192

export async function exportRoom(
  scope: Scope,
  all: VariableMap<Value>,
  yjs: PageDocuments,
  options: unknown,
): Promise<Uint8Array<ArrayBuffer>> {
  const consistency = checkConsistency(
    optionsOf(options, 'room.export()', 'consistency')['consistency'] ?? 'linearizable',
  )
  const isLocal = consistency === 'local'
  if (!isLocal) await yjs.mailbox?.read()
  const variables = await (isLocal ? valuesOf(all, all.loaded) : currentValues(scope, all))
  const documents = await yjs.export(isLocal)
  const data = await scope.ask({ type: 'export', consistency, variables, documents }, isLocal ? 'wait' : undefined)
  if (data.length > exportBytesMax) {
    const message = `an export has at most ${exportBytesMax} bytes, and with its Yjs documents this one has ${data.length}`
    throw new LimitExceededError(message, 'exportBytes', exportBytesMax)
  }
  return data as Uint8Array<ArrayBuffer>
}

export async function importRoom(
  scope: Scope,
  all: VariableMap<Value>,
  yjs: PageDocuments,
  given: unknown,
  options: unknown,
): Promise<ImportResult> {
  const data = given instanceof ArrayBuffer ? new Uint8Array(given) : given
  if (!(data instanceof Uint8Array)) throw new TypeError('data: expected a Uint8Array or an ArrayBuffer')
  if (data.length > exportBytesMax)
    throw new LimitExceededError(`data: an export has at most ${exportBytesMax} bytes`, 'exportBytes', exportBytesMax)
  const { overwrite = false, tickets = false } = optionsOf(options, 'room.import()', 'overwrite, tickets')
  if (typeof overwrite !== 'boolean') throw new TypeError('options.overwrite: expected a boolean')
  if (typeof tickets !== 'boolean') throw new TypeError('options.tickets: expected a boolean')
  await scope.ask({ type: 'import.check', consistency: 'local', data }, 'wait')
  const plan = await scope.ask({
    type: 'import.plan',
    data,
    overwrite,
    tickets,
    variables: await currentValues(scope, all),
  })
  const documents = await yjs.planImport(yjs.check(plan.documents))
  const skipped = [...plan.skipped]
  let written = 0

  /** A comparison fails if another page has written meanwhile. */
  const write = async (command: ImportCommand): Promise<void> => {
    if (command.type === 'counter.compareAndSet') {
      const { swapped, value } = await scope.write<typeof command.type>(command)
      if (swapped) written += 1
      else if (overwrite) await write({ ...command, expected: value })
      else skipped.push(command.name)
    } else if ((await scope.write<typeof command.type>(command)).succeeded) written += command.success.length
    else {
      for (const [i, set] of command.success.entries()) {
        if (command.success.length === 1) skipped.push(set.key)
        else await write({ ...command, compare: command.compare.slice(i, i + 1), success: [set] })
      }
    }
  }
  for (let i = 0; i < plan.commands.length; i += commandsAtOnce)
    await Promise.all(plan.commands.slice(i, i + commandsAtOnce).map(write))

  const present = all.current
  await Promise.all(
    plan.variables.map(([name, value]) => {
      if (!overwrite && present.has(name)) return skipped.push(name)
      if (!isPerson(name)) written += 1
      return all.get(name).set(decodeValue(value))
    }),
  )
  for (const { name, updates, isWhole } of documents) {
    await yjs.merge(name, updates)
    if (isWhole) written += 1
    else skipped.push(name)
  }
  return {
    written,
    skipped: skipped.filter((name) => !name.startsWith(deletedPrefix) && !isPerson(name)),
  }
}

/** The variables, once this page is in touch with the room and has those of its linked peers. */
async function currentValues(scope: Scope, all: VariableMap<Value>): Promise<NamedValues> {
  await scope.view('store', '')
  return valuesOf(all, all.synced)
}

async function valuesOf(all: VariableMap<Value>, known: Promise<void>): Promise<NamedValues> {
  await known
  return [...all.current].map(([name, value]) => [name, encodeValue(value)])
}
