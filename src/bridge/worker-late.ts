/** The entry of the worker's second script, which has the code that no lock needs. */
import { lateCode } from '../host/late-code.js'
import { Variables } from '../host/variables/variables.js'
import { relayCode } from '../network/peer-relay-code.js'
import { IndexedDbVariables } from '../storage/indexeddb-variables.js'
import { MemoryVariables } from '../storage/memory-variables.js'
import { OpeningVariables } from '../storage/opening-variables.js'
import type { VariableStorage } from '../storage/variables.js'
import { workerCode } from './worker-code.js'

/** `signal` closes the database. */
function openVariables(room: string, storage: 'indexeddb' | 'memory', signal: AbortSignal): VariableStorage {
  return storage === 'indexeddb' ? new OpeningVariables(IndexedDbVariables.open(room, signal)) : new MemoryVariables()
}

const code = { ...lateCode, ...relayCode, Variables, openVariables }

export type WorkerCode = typeof code

workerCode.arrive(code)
