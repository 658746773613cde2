import { expect, type Tab, test } from './kit.js'

const options = { linger: 0, timing: { lease: 600_000 } }

async function expectLock(tab: Tab): Promise<void> {
  expect(await tab.acquire(`lock of ${tab.peerId}`, { timeout: 20_000 })).toMatchObject({ ok: true })
}

test('[M1] of two browsers the leader closes amid messages of 1 MiB: the other leads', async ({ meet }) => {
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
  await leader.close()
  await expectLock(other)
  expect(await other.get('text')).toBe('b')
})
