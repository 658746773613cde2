import { expect, it, onTestFinished, vi } from 'vitest'
import { claimPerson } from './person.js'

it('a tab draws again if another tab has its name, since the game would take both for one player', async () => {
  const asked: string[] = []
  const request = async (name: string, _: unknown, run: (lock: object | null) => unknown) =>
    run(asked.push(name) > 1 ? {} : null)
  vi.stubGlobal('navigator', { locks: { request } })
  onTestFinished(() => void vi.unstubAllGlobals())
  const { name } = await claimPerson()
  expect(asked).toEqual([expect.any(String), expect.stringContaining(name)])
})
