import { previousRelease } from '../released/builds.js'
import { expect, onlyInAll, type Tab, test, until } from './kit.js'
import { loadBuild } from './released.js'

function setRole(tab: Tab, role: 'voter' | 'learner'): Promise<string> {
  return tab.page.evaluate((role) => window.kit.room.setRole(role), role)
}

async function expectVoters(tab: Tab, voters: readonly Tab[]): Promise<void> {
  await expect
    .poll(async () => [...(await tab.metrics()).voters].sort())
    .toEqual(voters.map(({ peerId }) => peerId).sort())
}

test(
  `[M4] a leader of ${previousRelease} takes and gives a vote, also of a page whose worker has died`,
  onlyInAll,
  async ({ meet }) => {
    const meadow = await meet('three browsers')
    const old = await meadow.open((tab) => loadBuild(tab, previousRelease))
    const spectator = await meadow.open()
    await expectVoters(old, [old, spectator])
    expect(await setRole(spectator, 'learner')).toBe('learner')

    await spectator.acquire('seat')
    await spectator.page.evaluate(() => window.kit.endWorkers())
    await until('a new life', async () => (await spectator.lockState('seat')) === 'lost')
    expect((await spectator.set('back', 'yes')).ok).toBe(true)
    // If the spectator could vote again, a third browser would make three voters.
    const player = await meadow.open()
    await expectVoters(old, [old, player])

    expect(await setRole(spectator, 'voter')).toBe('voter')
    await expectVoters(old, [old, player, spectator])
    expect(await spectator.leader()).toBe(old.peerId)
  },
)
