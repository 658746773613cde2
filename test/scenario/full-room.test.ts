import { describe, expect, it, vi } from 'vitest'
import { LimitExceededError } from '../../src/client/errors.js'
import { membersMax } from '../../src/shared/room-size.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth, isThorough } from '../thorough.js'
import { ManyBrowsers } from './many-browsers.js'

// The benchmark `crowd-simulated` fills a room of the real size.
vi.mock('../../src/shared/room-size.js', async (original) => ({ ...(await original<object>()), membersMax: 4 }))

async function fullRoom(seed: string): Promise<ManyBrowsers> {
  const room = new ManyBrowsers(seed, { idleAfter: 1_000 })
  await room.fill(membersMax)
  await room.rest()
  return room
}

/** The first member with that role that does not lead. */
function memberOf({ tabs, leader }: ManyBrowsers, role: 'voter' | 'learner'): SimTab {
  const roleOf = ({ page }: SimTab): unknown => leader.page.members.find(({ peerId }) => peerId === page.peerId)?.role
  const tab = tabs.find((one) => one !== leader && roleOf(one) === role)
  if (!tab) throw new Error(`no ${role}`)
  return tab
}

describe('[M4] a full room', () => {
  it('refuses one more peer within a second, and goes on', async () => {
    const room = await fullRoom('one more')
    const error = await room.story.settle(room.knock().page.room.ready, 1_000).catch((error: unknown) => error)
    expect(error).toBeInstanceOf(LimitExceededError)
    expect(error).toMatchObject({ limit: 'members', value: 4, message: expect.stringContaining('4 members') })
    await room.story.acquire(room.last, 'doc')
    expect(room.leader.page.members).toHaveLength(membersMax)
  })

  it.runIf(isThorough)(
    'gives its last seats to as many of the peers that come at once, and refuses the others',
    async () => {
      const room = new ManyBrowsers('at once')
      const tabs = Array.from({ length: 15 }, () => room.knock())
      const results = await room.story.settle(Promise.allSettled(tabs.map(({ page }) => page.room.ready)))
      const errors = results.flatMap((result) => (result.status === 'rejected' ? [result.reason] : []))
      expect(errors).toEqual(Array(tabs.length - membersMax).fill(expect.any(LimitExceededError)))
    },
  )

  it.each(everyNth(['voter', 'learner'] as const, 2))('takes a %s back after a reload', async (role) => {
    const room = await fullRoom('reload')
    const tab = memberOf(room, role)
    tab.reload()
    await room.story.settle(tab.page.room.ready)
    expect(tab.page.room.status).toBe('ready')
  })

  it.each(
    everyNth(
      [
        ['voter', 'close', 100],
        ['learner', 'close', 100],
        ['voter', 'crash', 20_000],
        ['learner', 'crash', 20_000],
      ] as const,
      4,
      2,
    ),
  )('has the seat of a %s free after a %s, within %d ms', async (role, end, ms) => {
    const room = await fullRoom('seat')
    memberOf(room, role)[end]()
    await room.story.pass(ms)
    const { page } = room.knock()
    await room.story.settle(page.room.ready)
    expect(page.room.status).toBe('ready')
  })
})
