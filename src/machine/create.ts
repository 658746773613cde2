import { defined } from './registry.js'
import type { MachineState } from './state.js'
import { createOrigins } from './store/origins.js'

/** A machine that has not applied any entry. */
export function createMachine(): MachineState {
  return {
    version: 1,
    clusterTime: 0,
    appliedIndex: 0,
    appliedTerm: 0,
    roomId: null,
    tokenBase: 0,
    settings: null,
    foundedAt: 0,
    lastCommand: { term: 0, index: 0 },
    branches: [],
    successor: null,
    sessions: new Map(),
    peers: new Map(),
    locks: { resources: new Map(), bySession: new Map(), uses: { extensions: 0, trees: 0, timed: 0 } },
    store: { items: new Map(), size: 0, origins: createOrigins() },
    semaphores: { byName: new Map(), bySession: new Map(), lastToken: 0 },
    parts: new Map(defined.map(({ name, create }) => [name, create()])),
  }
}
