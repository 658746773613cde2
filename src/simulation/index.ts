/** Rooms in virtual time, with random users, faults and checkers. */

export { fairWeather, type Weather } from './doubles/network.js'
export { Trace } from './doubles/trace.js'
export { Violation } from './doubles/world.js'
export { allFaults, Faults, type FaultWeights } from './faults/faults.js'
export type { SimPage } from './page.js'
export { type RunOptions, type RunResult, runSeed } from './run.js'
export { Simulation, type SimulationOptions, type Surgery } from './simulation.js'
export type { SimTab } from './tab.js'
