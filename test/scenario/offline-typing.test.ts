/** A user keeps typing without a quorum. The error has to name the cause. */
import { expect, it } from 'vitest'
import { NoQuorumError } from '../../src/client/errors.js'
import { RoomHandle } from '../../src/client/room-handle.js'
import { waitingMax } from '../../src/host/page/session.js'
import { Story, withLease } from './story.js'

it('writes wait for a quorum; when too many wait, the next one is rejected because there is no quorum', async () => {
  const story = new Story('typing', { ...withLease(5_000), registrar: true })
  const [alone, ...others] = await story.open(1, 1, 1)
  if (!alone) throw new Error('three tabs')
  const room = new RoomHandle(alone.page.peer, 'wait')
  await story.until(() => room.status === 'ready')
  const { pendingProposals } = room.settings.limits
  story.cutOff(alone, others)
  await story.until(() => room.status === 'no-quorum', 30_000)
  const keys = Array.from({ length: pendingProposals + waitingMax + 1 }, (_, i) =>
    story.watch(room.store.set('text', i)),
  )
  const last = keys.at(-1)
  await story.until(() => last?.at !== null, 5_000)
  expect(last?.error).toBeInstanceOf(NoQuorumError)
  expect(last?.error).toMatchObject({ retryable: true, missing: room.missing })
  expect(room.missing).toHaveLength(2)
  story.heal()
  await story.until(() => keys.at(-2)?.at !== null, 120_000)
  expect(keys.filter(({ error }) => error !== undefined)).toHaveLength(1)
})
