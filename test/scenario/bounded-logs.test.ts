/** A member's log stays short in a room that never pauses, also if the member applies entries before it has stored them. */
import { expect, it } from 'vitest'
import { defaultSnapshotSizes } from '../../src/host/log/state-machine.js'
import type { SimDisk } from '../../src/simulation/doubles/disk.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { ready, visit } from './apart.js'
import { Story, withLease } from './story.js'

const snapshotEvery = 20
const tailEntries = 8
const writes = 200

function begin(seed: string): Story {
  const snapshotSizes = { ...defaultSnapshotSizes, tailEntries }
  return new Story(seed, { ...withLease(10_000, snapshotEvery), registrar: true, snapshotSizes })
}

function diskOf(tab: SimTab): SimDisk {
  const disk = tab.browser.disks.get(tab.page.peerId)
  if (!disk) throw new Error('no disk')
  return disk
}

/** The entries that the tab has in memory or on its disk, whichever are more. */
function entriesOf(story: Story, tab: SimTab): number {
  const { firstIndex, lastIndex } = story.hostOf(tab).host.status
  return Math.max(lastIndex - firstIndex + 1, diskOf(tab).read().groups.get(0)?.entries.length ?? 0)
}

async function expectShortLogs(story: Story, writer: SimTab, tabs: readonly SimTab[]): Promise<void> {
  let longest = 0
  for (let n = 1; n <= writes; n++) {
    await story.settle(writer.page.room.store.set('n', n))
    longest = Math.max(longest, ...tabs.map((tab) => entriesOf(story, tab)))
  }
  // A log also has the entries that arrive during a few writes of its disk.
  expect(longest).toBeLessThan(writes / 2)
  await story.pass(2_000)
  for (const tab of tabs) expect(entriesOf(story, tab), tab.name).toBeLessThan(snapshotEvery + tailEntries)
}

it('a page with the role of a learner compacts its log, and reads it again after a reload', async () => {
  const story = begin('learner')
  const voter = await ready(story, visit(story))
  const learner = await ready(story, visit(story))
  await story.settle(learner.page.room.setRole('learner'))
  await expectShortLogs(story, voter, [voter, learner])
  voter.close()
  learner.reload()
  expect(await story.settle(learner.page.room.store.get('n', { consistency: 'local' }))).toMatchObject({
    value: writes,
  })
})

it('the members of a crowd that got no vote compact their logs', async () => {
  const story = begin('crowd')
  const tabs = await story.open(1, 1, 1, 1)
  expect(story.sim.leader?.host.status.configuration.voters.length).toBeLessThan(tabs.length)
  await expectShortLogs(story, story.leaderOf(tabs), tabs)
})

it.each(['follower', 'leader'])('a %s whose disk is always behind the commits compacts its log', async (role) => {
  const story = begin(`slow ${role}`)
  const tabs = await story.open(1, 1, 1)
  const leader = story.leaderOf(tabs)
  for (const tab of tabs) diskOf(tab).condition.writeMs = 0.1
  diskOf(tabs.find((tab) => (tab === leader) === (role === 'leader')) as SimTab).condition.stallMs = 50
  await expectShortLogs(story, leader, tabs)
})
