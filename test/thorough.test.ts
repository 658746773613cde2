import { afterEach, expect, it, vi } from 'vitest'

afterEach(() => void vi.unstubAllEnvs())

/** The cases that both samplers give in a run with these settings. */
async function dueIn(depth: string, seed: number): Promise<number[][]> {
  vi.stubEnv('COMITY_TEST', depth)
  vi.stubEnv('COMITY_SEED', String(seed))
  // The query loads the module again, which reads the depth once.
  const { everyNth, inTurns, range }: typeof import('./thorough.js') = await import(
    /* @vite-ignore */ `./thorough.ts?depth=${depth}`
  )
  return [everyNth(range(24), 12, 5), inTurns([5, 17], range(24), 4)]
}

it('CI has the same cases with each seed', async () => {
  for (const seed of [1, 2]) for (const cases of await dueIn('', seed)) expect(cases).toEqual([5, 17])
})

it('`test:all` adds a share to the cases of CI, and its seeds reach each case that the full run has', async () => {
  const runs = []
  for (const seed of [1, 2, 3, 4]) runs.push(await dueIn('all', seed))
  for (const [sampler, full] of (await dueIn('full', 1)).entries()) {
    const samples = runs.map((run) => run[sampler] ?? [])
    for (const cases of samples) {
      expect(cases).toEqual(expect.arrayContaining([5, 17]))
      expect(cases.length).toBeLessThanOrEqual(8)
    }
    expect([new Set(samples.flat()), full.length]).toEqual([new Set(full), 24])
  }
})
