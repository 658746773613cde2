import { describe, expect, it } from 'vitest'
import { observeSaving } from '../index.js'
import { planTrip, TestStorage } from '../test-trip.js'

describe('[X10] behind a firewall that blocks WebSockets, while the box answers', () => {
  it.each([
    ['a new room', /^the mailbox answers, .* WebSockets$/],
    ['a later visit', /^the mailbox answers, .* WebSockets$/],
    ['an open page', /WebSockets$/],
  ])('%s keeps its work on the disk, names the cause, and saves it later', async (story, cause) => {
    const { network, open, enter, visit, until } = await planTrip(new TestStorage())
    if (story === 'a later visit') await visit('ann', ({ set }) => set('milk', 0))
    const opened = story === 'an open page' && (await enter('ann'))
    // The app's own storage does not stop with the server.
    network.stopServer()
    const ann = opened || (await open('ann'))
    const saving = observeSaving(ann.room)
    await ann.set('milk', 1)
    await until(() => saving.current.state === 'local')
    expect(saving.current.error).toMatchObject({ reason: 'unreachable', message: expect.stringMatching(cause) })
    network.startServer()
    await until(() => saving.current.state === 'saved')
    await ann.crash()
    expect(await visit('ben', ({ store }) => store())).toEqual({ milk: 1 })
  })

  it('an invited browser drafts on the copy, decides nothing, and merges later', async () => {
    const { network, open, visit, until, done } = await planTrip(new TestStorage())
    await visit('ben', ({ set }) => set('tea', 2))
    network.stopServer()
    const ann = await open('ann', { create: false, onWaiting() {} })
    const saving = observeSaving(ann.room)
    await ann.set('milk', 1)
    await until(() => saving.current.state === 'local')
    expect(saving.current.error?.message).toMatch(/WebSockets$/)
    expect(await ann.store()).toEqual({ tea: 2, milk: 1 })
    const seat = ann.room.store.compareAndSet('seat', { revision: 0 }, 'ann')
    network.goOffline('ann')
    network.startServer()
    await visit('ben', ({ set }) => set('seat', 'ben'))
    network.goOnline('ann')
    expect(await done(seat)).toBe(false)
    await until(() => saving.current.state === 'saved')
    await ann.crash()
    expect(await visit('ben', ({ store }) => store())).toEqual({ tea: 2, milk: 1, seat: 'ben' })
  })
})

it('[X10] a browser that knows that it is offline blames no firewall', async () => {
  const { network, enter, until } = await planTrip()
  const ann = await enter('ann')
  network.goOffline('ann')
  await ann.set('milk', 1)
  await until(() => ann.status.current.error?.message === 'this page is offline, or no signaling server answers')
  expect(observeSaving(ann.room).current.error?.message).not.toContain('WebSockets')
})
