import { defaultLimits, defaultSettings, defaultTiming } from '../../src/machine/settings.js'
import { fairWeather } from '../../src/simulation/doubles/network.js'
import { Prng } from '../../src/simulation/doubles/prng.js'
import type { SimulationOptions } from '../../src/simulation/simulation.js'
import { type Clamps, drawClamps } from './faults/clamps.js'
import { drawRoomFaults, type RoomFaultWeights } from './faults/room-faults.js'
import type { WorkloadOptions } from './users/workload.js'

/**
 * What a seed decides before its run begins. Each decision has a random stream of its own, so a new
 * one does not change the others.
 */
export interface Plan extends WorkloadOptions {
  readonly options: Partial<SimulationOptions>
  /** The stream of `RoomFaults` and of what is broken for ever at the end. */
  readonly prng: Prng
  readonly roomFaults: RoomFaultWeights | null
  /** Whether a few voters are broken for ever at the end of the run. */
  readonly breaksMinority: boolean
  /** Whether users show and hide their pages. */
  readonly attention: Prng | null
  readonly clamps: Clamps
  /** Whether two of three browsers never connect, so that peers in the third one relay (F4). */
  readonly separatesBrowsers: boolean
  /** Whether the room splits into several histories at the end (N2, N3). */
  readonly schism: Prng | null
  /** Whether leaders are cut off while they change the members. */
  readonly ambush: Prng | null
  /** Whether most tabs of a browser stand still for long. */
  readonly standstill: Prng | null
  /** Whether the room has a keeper (M7). Only a room with a signaling server can have one. */
  readonly keeper: Prng | null
}

/** `isKept`: the room has a keeper and a signaling server, whatever the seed says. */
export function drawPlan(seed: string, isKept = false): Plan {
  const prng = new Prng(`${seed}/upheavals`)
  const isCalm = prng.chance(0.4)
  const roomFaults = drawRoomFaults(prng)
  const snapshotEvery = prng.chance(0.2) ? prng.pick([1, 2, 5]) : null
  const breaksMinority = prng.chance(0.4)
  const clamps = drawClamps(seed)
  const usesSemaphore = new Prng(`${seed}/shares`).chance(0.4)
  const separatesBrowsers = new Prng(`${seed}/strangers`).chance(0.4)
  const schism = streamFor(seed, 'schism', 0.4)
  const options = drawOptions(seed, clamps, isCalm ? null : snapshotEvery)
  const registrar = isKept || options.registrar === true
  return {
    options: { ...options, registrar },
    prng,
    roomFaults: isCalm ? null : roomFaults,
    breaksMinority,
    attention: streamFor(seed, 'attention', 0.6),
    clamps,
    separatesBrowsers,
    schism: separatesBrowsers ? null : schism,
    ambush: streamFor(seed, 'ambush', 0.25),
    standstill: streamFor(seed, 'standstill', 0.2),
    keeper: registrar ? streamFor(seed, 'keeper', isKept ? 1 : 0.4) : null,
    usesSemaphore,
    resizesSemaphore: usesSemaphore && new Prng(`${seed}/resizes`).chance(0.5),
    usesLocks: new Prng(`${seed}/settles`).chance(0.4),
    watchesStore: new Prng(`${seed}/watches`).chance(0.4),
    writesFenced: new Prng(`${seed}/fences`).chance(0.3),
    usesBarrier: new Prng(`${seed}/plays`).chance(0.4),
    usesElection: new Prng(`${seed}/election`).chance(0.25),
    usesBallots: new Prng(`${seed}/ballots`).chance(0.25),
    usesQueue: new Prng(`${seed}/queue`).chance(0.25),
    usesCalendar: new Prng(`${seed}/calendar`).chance(0.25),
  }
}

/** The stream of that name in this share of all seeds, and null in the others. */
function streamFor(seed: string, name: string, share: number): Prng | null {
  const prng = new Prng(`${seed}/${name}`)
  return prng.chance(share) ? prng : null
}

/** Times, sizes and the network. `snapshotEvery`: null for a usual number of entries. */
function drawOptions(seed: string, { idleAfter }: Clamps, snapshotEvery: number | null): Partial<SimulationOptions> {
  const prng = new Prng(`${seed} options`)
  const usual = prng.pick([12, 30, 100, 1_000])
  return {
    registrar: prng.chance(0.6),
    idleAfter,
    goodbyeLost: prng.pick([0, 0.3, 1]),
    weather: { ...fairWeather, remoteDelay: prng.pick([2, 8, 40]), tabDelay: prng.pick([0.1, 0.4, 3]) },
    settings: {
      ...defaultSettings,
      timing: { ...defaultTiming, lease: prng.pick([2_000, 4_000, 10_000]) },
      limits: { ...defaultLimits, snapshotEvery: snapshotEvery ?? usual, lockQueue: prng.pick([8, 64]) },
    },
    // Short tails make snapshots necessary, and small chunks make many messages of one snapshot.
    snapshotSizes: { tailEntries: prng.pick([4, 40, 256]), chunkBytes: prng.pick([50, 500, 64 * 1024]) },
  }
}
