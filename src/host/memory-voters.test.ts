import { expect, it, onTestFinished, vi } from 'vitest'
import { MemoryHub } from '../network/memory.js'
import { foundRoom, joinRoom, type TestPeer } from './test-room.js'

/** The first peer founds the room. `inMemory`: which of them keep their logs in memory. */
async function three(inMemory: readonly boolean[]): Promise<TestPeer[]> {
  const hub = new MemoryHub()
  const [first, ...others] = inMemory
  const founder = await foundRoom('a', hub, { inMemory: first === true })
  const peers = [founder, ...others.map((isInMemory, at) => joinRoom(`b${at}`, hub, { inMemory: isInMemory }))]
  onTestFinished(() => {
    for (const { host } of peers) host.leave()
  })
  return peers
}

const configurationOf = (peers: readonly TestPeer[]) => peers[0]?.host.status.configuration

it('peers with a log in memory vote in a room whose founder has one too', async () => {
  const peers = await three([true, true, true])
  await vi.waitFor(() => expect(configurationOf(peers)?.voters).toHaveLength(3), 10_000)
})

it('[F2] a peer with a log in memory does not vote in a room whose founder has its log on disk', async () => {
  // It joins before the other peer, so it would be promoted first.
  const peers = await three([false, true, false])
  await vi.waitFor(
    () => expect(configurationOf(peers)).toMatchObject({ voters: ['a', 'b1'], learners: ['b0'] }),
    10_000,
  )
})
