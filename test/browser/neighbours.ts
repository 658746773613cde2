/** For Firefox and WebKit: what `many-rooms.spec.ts` shows in Chromium. */

/** What `leaveAndCrash` returns if all is well. */
export const asItShouldBe: readonly unknown[] = ['held', true, 'lost', 'held']

/**
 * Runs in a page that has joined a room. Joins and leaves a second room twice, and then ends the worker. Returns the state of a lock of the first
 * room, whether the second room had its identity again, the lock's state after the worker's death, and that of a new lock.
 */
export async function leaveAndCrash(): Promise<unknown[]> {
  const { room, comity } = window.kit
  const lock = await room.locks.acquire('neighbour')
  const peerIds = new Set<string>()
  for (let visit = 0; visit < 2; visit += 1) {
    const guest = await comity.join(`${room.name} guest`, { linger: 0 })
    await guest.locks.acquire('doc')
    peerIds.add(guest.peerId)
    await guest.leave()
  }
  const seen = [lock.state, peerIds.size === 1]
  await new Promise((resolve) => {
    lock.signal.addEventListener('abort', resolve)
    window.kit.endWorkers()
  })
  return [...seen, lock.state, (await room.locks.acquire('neighbour')).state]
}
