/** Rooms whose browsers are not all linked as they would be. */
import { expect, onlyInAll, type Tab, test, until } from './kit.js'

const linkOf = (tab: Tab, other: Tab) =>
  tab.page.evaluate(
    (peerId) => window.kit.room.members.current.find((member) => member.peerId === peerId)?.link ?? null,
    other.peerId,
  )
const connections = (tab: Tab) => tab.page.evaluate(() => window.kit.connections.length)

test('with the server gone, a pair whose connection broke is connected again by the peer in between', async ({
  meet,
}) => {
  const meadow = await meet('three browsers')
  const [a, b, c] = await meadow.openAll(3)
  if (!a || !b || !c) throw new Error('three tabs')
  for (const [one, other] of [
    [a, b],
    [b, c],
    [c, a],
  ] as const)
    await until(
      'linked',
      async () => (await linkOf(one, other)) === 'webrtc' && (await linkOf(other, one)) === 'webrtc',
    )
  await meadow.signaling?.close()
  const before = [await connections(a), await connections(b)]
  // A slow page needs several attempts, so the order of connections does not tell their peers.
  const fingerprints = await b.page.evaluate(() =>
    window.kit.connections.flatMap(({ localDescription }) => localDescription?.sdp.match(/a=fingerprint:.+/) ?? []),
  )
  await a.page.evaluate((ofB) => {
    for (const connection of window.kit.connections)
      if (ofB.some((line) => connection.remoteDescription?.sdp.includes(line))) connection.close()
  }, fingerprints)
  await until('b has noticed', async () => (await connections(b)) > (before[1] ?? 0))
  await until('linked again', async () => (await linkOf(a, b)) === 'webrtc' && (await linkOf(b, a)) === 'webrtc')
  const made = [await connections(a), await connections(b)]
  expect(made[0]).toBeGreaterThan(before[0] ?? 0)
  expect((await a.acquire('paragraph')).ok).toBe(true)
  const waits = b.acquire('paragraph', { timeout: 10_000 })
  await a.release('paragraph')
  expect((await waits).ok).toBe(true)
})

/** The processes that run pages, as the browser counts them. */
async function renderers(tab: Tab): Promise<number[]> {
  const session = await tab.page.context().browser()?.newBrowserCDPSession()
  const { processInfo } = (await session?.send('SystemInfo.getProcessInfo')) ?? { processInfo: [] }
  await session?.detach()
  return processInfo.filter(({ type }) => type === 'renderer').map(({ id }) => id)
}

const isMissed = (tab: Tab, other: Tab) =>
  tab.page.evaluate(
    (peerId) => window.kit.room.members.current.find((member) => member.peerId === peerId)?.connected !== true,
    other.peerId,
  )

for (const moment of ['the others miss it', 'ICE gives it up'] as const) {
  test(`a peer suspended until ${moment} goes on when it wakes`, onlyInAll, async ({ meet }) => {
    test.skip(process.platform === 'win32', 'Windows has no SIGSTOP to suspend a process')
    test.setTimeout(120_000)
    const meadow = await meet('three browsers')
    const [a, b] = [await meadow.open(), await meadow.open()]
    const before = await renderers(a)
    const suspended = await meadow.open()
    // A spare one may have been started with it.
    const processes = (await renderers(a)).filter((id) => !before.includes(id))
    await until('three voters', async () => (await a.metrics()).voters.length === 3)
    await meadow.split([a, b, suspended])
    for (const id of processes) process.kill(id, 'SIGSTOP')
    try {
      for (const tab of [a, b]) await until('missed', () => isMissed(tab, suspended), 15_000)
      const hasFailed = (tab: Tab) => tab.page.evaluate(() => window.kit.connectionStates.includes('failed'))
      if (moment === 'ICE gives it up')
        await until('failed', async () => (await hasFailed(a)) && (await hasFailed(b)), 60_000)
    } finally {
      for (const id of processes) process.kill(id, 'SIGCONT')
    }
    // Through the one that leads, and by what a quorum has agreed on since.
    expect((await suspended.acquire('paragraph', { timeout: 5_000 })).ok).toBe(true)
    for (const tab of [a, b]) await until('it is back', async () => !(await isMissed(tab, suspended)))
  })
}
