/** The entry of the worker's second script, which has the code that no lock needs. */
import { lateCode } from '../host/late-code.js'
import { takeOver } from '../host/variables/take-over.js'
import { Variables } from '../host/variables/variables.js'
import { relayCode } from '../network/peer-relay-code.js'
import { variablesName } from '../shared/life.js'
import { IndexedDbVariables } from '../storage/indexeddb-variables.js'
import { MemoryVariables } from '../storage/memory-variables.js'
import { spareSuffix } from '../storage/open.js'
import { OpeningVariables } from '../storage/opening-variables.js'
import type { VariableStorage } from '../storage/variables.js'
import { workerCode } from './worker-code.js'

/** Adds what was set while the database's file did not open. The spare stays, since another tab may still write to it. */
async function openWithSpare(room: string, signal: AbortSignal): Promise<VariableStorage> {
  const [storage, all] = await Promise.all([
    IndexedDbVariables.open(room, signal),
    indexedDB.databases?.().catch(() => []),
  ])
  if (all?.some(({ name }) => name === variablesName(room) + spareSuffix))
    await IndexedDbVariables.open(room, signal, spareSuffix)
      .then((spare) => takeOver(spare, storage).finally(() => spare.close()))
      // The next visit tries a failing spare again, and `storage` reports its own faults.
      .catch(() => {})
  return storage
}

/** `signal` closes the database. */
function openVariables(room: string, storage: 'indexeddb' | 'memory', signal: AbortSignal): VariableStorage {
  return storage === 'indexeddb' ? new OpeningVariables(openWithSpare(room, signal)) : new MemoryVariables()
}

const code = { ...lateCode, ...relayCode, Variables, openVariables }

export type WorkerCode = typeof code

workerCode.arrive(code)
