/** People go one by one from a room of three Chromiums, with the default `partition` and `timing`. */
import { setTimeout as sleep } from 'node:timers/promises'
import { isThorough } from '../thorough.js'
import { expect, type Tab, unless, until } from './kit.js'
import { test } from './profiles.js'
import { stoppable } from './stoppable.js'

const minute = 60_000

const votersOf = async (tab: Tab) => (await tab.metrics()).voters.length

async function leaderAmong(tabs: readonly Tab[]): Promise<Tab | undefined> {
  const known = new Set(await Promise.all(tabs.map((tab) => tab.leader())))
  return tabs.find(({ peerId }) => known.size === 1 && known.has(peerId))
}

for (const [killed, closed] of [
  ['leader', 'leader'],
  ['leader', 'follower'],
  ['follower', 'leader'],
  ['follower', 'follower'],
] as const) {
  test(
    `[M2] [M3] the ${killed} is killed, the ${closed} of the other two closes its tab, and the third takes a lock`,
    unless(killed === 'leader' && closed === 'leader'),
    async ({ profile, server }) => {
      let here: Tab[] = []
      for (let i = 0; i < 3; i++) {
        const tab = await profile().open()
        await tab.join('meeting', { signaling: server.url })
        here.push(tab)
      }
      const allCount = async (voters: number) => (await Promise.all(here.map(votersOf))).every((n) => n === voters)
      async function takeOut(role: 'leader' | 'follower'): Promise<Tab> {
        let leader: Tab | undefined
        await until('one leader', async () => {
          leader = await leaderAmong(here)
          return leader !== undefined
        })
        const tab = here.find((one) => (one === leader) === (role === 'leader')) as Tab
        here = here.filter((other) => other !== tab)
        return tab
      }
      await until('three voters', () => allCount(3))

      const first = await takeOut(killed)
      expect(await first.acquire('doc')).toMatchObject({ ok: true })
      await (await stoppable(first.page.context())).kill()
      const killedAt = Date.now()
      await until('two voters', () => allCount(2), minute)
      test.info().annotations.push({ type: 'two voters after', description: `${Date.now() - killedAt} ms` })
      // In the full run the room has a real minute, in which it becomes idle.
      if (isThorough) await sleep(killedAt + minute - Date.now())

      const second = await takeOut(closed)
      // What is written after the first answer is written after the leader has promised its vote.
      if (!isThorough) for (const text of ['a', 'b']) expect(await second.set('text', text)).toMatchObject({ ok: true })
      await second.close()
      expect(await here[0]?.acquire('doc', { timeout: 30_000 })).toMatchObject({ ok: true })
    },
  )
}
