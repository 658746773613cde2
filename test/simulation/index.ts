/** Rooms in virtual time, with random users, faults and checkers. */

export { fairWeather, type Weather } from '../../src/simulation/doubles/network.js'
export { Trace } from '../../src/simulation/doubles/trace.js'
export { Violation } from '../../src/simulation/doubles/world.js'
export type { SimPage } from '../../src/simulation/page.js'
export { Simulation, type SimulationOptions, type Surgery } from '../../src/simulation/simulation.js'
export type { SimTab } from '../../src/simulation/tab.js'
export { allFaults, Faults, type FaultWeights } from './faults/faults.js'
export { type RunOptions, type RunResult, runSeed } from './run.js'
