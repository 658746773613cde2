/**
 * A phone wakes beside a partner that has fallen asleep later. The peer with the smaller id dials, so only that
 * partner's offer can have waited in the socket. Each of the two wakes once, and neither wake is much slower.
 */
import { execFileSync } from 'node:child_process'
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Home, situation, timeline } from '../lab/index.js'
import { meet, withMailbox } from '../lab/pair.js'

function signal({ namespace }: Home, name: 'SIGSTOP' | 'SIGCONT'): void {
  const pids = execFileSync('ip', ['netns', 'pids', namespace.name], { encoding: 'utf8' }).match(/\d+/g) ?? []
  for (const pid of pids) process.kill(Number(pid), name)
}

await situation(async ({ home, expect }) => {
  const homes = await Promise.all([home('ann'), home('ben')])
  const wake = async (hasOffer: boolean): Promise<number> => {
    const pages = await meet(`room-${hasOffer}`, homes)
    const [first = '', second = ''] = await Promise.all(pages.map((page) => page.evaluate(() => lab.room.peerId)))
    const [waker, partner] = first < second === hasOffer ? ([1, 0] as const) : ([0, 1] as const)
    await pages[waker].evaluate(() => lab.room.store.set('note', 0))
    await sleep(3_000)
    signal(homes[waker], 'SIGSTOP')
    await pages[partner].evaluate(() => lab.room.store.set('note', 1))
    await sleep(3_000)
    signal(homes[partner], 'SIGSTOP')
    await sleep(2_000)
    const at = Date.now()
    signal(homes[waker], 'SIGCONT')
    await pages[waker].evaluate(() => lab.room.counter('n').add(1))
    const ms = Date.now() - at
    console.log(await timeline([pages[waker]], at))
    signal(homes[partner], 'SIGCONT')
    await Promise.all(pages.map((page) => page.close()))
    return ms
  }
  const [withOffer, without] = [await wake(true), await wake(false)]
  expect(withOffer < without + 2_000, `a call waits ${withOffer} ms with an offer in the socket, ${without} ms without`)
}, withMailbox)
