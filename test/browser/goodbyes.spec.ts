/** Goodbyes at busy times. The lease is so long that a room which waits for one fails the test. */
import { isThorough } from '../thorough.js'
import { expect, type Tab, test, unless } from './kit.js'

const options = { linger: 0, timing: { lease: 600_000 } }
/** When the page goes, ms after the event that the test names. */
const delays = isThorough ? Array.from({ length: 10 }, (_, i) => 10 * i) : [0]

async function expectLock(tab: Tab): Promise<void> {
  expect(await tab.acquire(`lock of ${tab.peerId}`, { timeout: 20_000 })).toMatchObject({ ok: true })
}

for (const how of ['leaves', 'closes'] as const)
  for (const delay of delays)
    test(
      `[M2] of two browsers the leader ${how} ${delay} ms after it has admitted a third: both others go on`,
      unless(how === 'closes'),
      async ({ meet }) => {
        const meadow = await meet('three browsers', options)
        const { leader, others } = await meadow.split(await meadow.openAll(2))
        // What is written after the first answer is written after the promise.
        for (const value of ['a', 'b']) await leader.set('text', value)
        await leader.page.evaluate(
          ({ how, delay }) => {
            const { room } = window.kit
            const go = () => (how === 'leaves' ? room.leave() : location.assign('about:blank'))
            const stop = room.members.subscribe((members) => {
              if (members.length < 3) return
              stop()
              setTimeout(go, delay)
            })
          },
          { how, delay },
        )
        const third = await meadow.open()
        for (const tab of [...others, third]) {
          await tab.page.waitForFunction(
            (gone) => window.kit.room.members.current.every(({ peerId }) => peerId !== gone),
            leader.peerId,
          )
          await expectLock(tab)
          expect(await tab.get('text')).toBe('b')
        }
      },
    )

for (const [count, stays] of [
  [3, 'leader'],
  [4, 'newest browser'],
] as const)
  test(
    `[M8] of ${count} browsers all but the ${stays} leave after a last barrier: it goes on`,
    unless(count === 3),
    async ({ meet }) => {
      const meadow = await meet('three browsers', options)
      const tabs = await meadow.openAll(count)
      const last = stays === 'leader' ? (await meadow.split(tabs)).leader : (tabs.at(-1) as Tab)
      const finish = (tab: Tab) =>
        tab.page.evaluate(
          async ({ parties, leaves }) => {
            await window.kit.room.barrier('end', { parties }).wait()
            if (leaves) await window.kit.room.leave()
          },
          { parties: count, leaves: tab !== last },
        )
      await Promise.all(tabs.map(finish))
      await expectLock(last)
      expect((await last.metrics()).voters).toEqual([last.peerId])
    },
  )

for (const delay of delays)
  test(`[M1] of two browsers the leader closes ${delay} ms into messages of 1 MiB: the other leads`, async ({
    meet,
  }) => {
    const meadow = await meet('three browsers', options)
    const { leader, others } = await meadow.split(await meadow.openAll(2))
    const other = others[0] as Tab
    for (const value of ['a', 'b']) await leader.set('text', value)
    await other.page.evaluate(() => void window.kit.room.channel('files').listen(() => {}))
    await leader.page.waitForFunction(() => window.kit.room.channel('files').peers.current.length === 1)
    await leader.page.evaluate(async () => {
      const files = window.kit.room.channel('files')
      const send = () => files.send(new Uint8Array(1024 * 1024 - 64))
      const pour = async () => {
        for (;;) await send()
      }
      await send()
      for (let i = 0; i < 4; i++) pour().catch(() => {})
    })
    await leader.page.evaluate((delay) => new Promise((resolve) => setTimeout(resolve, delay)), delay)
    await leader.close()
    await expectLock(other)
    expect(await other.get('text')).toBe('b')
  })
