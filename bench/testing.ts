/** Measures what a room of `comity/testing` costs a unit test, in real time. */
import process from 'node:process'
import { createNetwork } from '../src/testing/index.js'
import type { Part } from './result.js'

/** Rounds that are left out, since their code is still being compiled. */
const warmUp = 3

/** Real time and CPU time of this process, ms. */
interface Cost {
  readonly real: number
  readonly cpu: number
}

async function costOf(work: () => Promise<unknown>): Promise<Cost> {
  const [began, before] = [performance.now(), process.cpuUsage()]
  await work()
  const { user, system } = process.cpuUsage(before)
  return { real: performance.now() - began, cpu: (user + system) / 1_000 }
}

export async function benchTesting(rounds: number): Promise<Part> {
  const all: { ready: Cost; settle: Cost }[] = []
  for (let round = 0; round < warmUp + rounds; round++) {
    const network = createNetwork({ seed: `round ${round}` })
    const ready = await costOf(() => Promise.all([1, 2, 3].map(() => network.page().join('bench'))))
    all.push({ ready, settle: await costOf(() => network.settle()) })
    await network.close()
  }
  const warm = all.slice(warmUp)
  return {
    id: 'testing',
    title: 'comity/testing: three browsers in memory',
    rows: [
      { id: 'ready', label: 'a room is ready', samples: warm.map(({ ready }) => ready.real), aim: { belowMs: 100 } },
      { id: 'ready-cpu', label: 'its CPU time', samples: warm.map(({ ready }) => ready.cpu) },
      { id: 'settle', label: 'settle() after that', samples: warm.map(({ settle }) => settle.real) },
      { id: 'settle-cpu', label: 'its CPU time', samples: warm.map(({ settle }) => settle.cpu) },
    ],
    notes: [`the first room of the process took ${all[0]?.ready.real.toFixed(0)} ms`],
    problems: [],
  }
}
