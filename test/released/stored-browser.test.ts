/** What a browser of a release keeps beside its log (`record-browser.ts`), in today's code. */
import { describe, expect, it } from 'vitest'
import { browserOf, returnWith } from './stored-browser.js'
import { match } from './stored-mailbox.js'

describe.each(['0.13.0'])('a browser of %s has', (release) => {
  const { mark, votes, seed } = browserOf(release)

  it('[X8] a mark with isInMemory, beside which a tab says saving until the tab of that mark has ended', async () => {
    const { browser, thread, network, saving, until, set } = await returnWith()
    network.goOffline('ann')
    await network.advance(10_000)
    await set('city', 'Rome')
    await until(() => saving.current.state === 'local')

    const otherTab = browser.marks.of(thread)
    const key = otherTab.claim(() => {})
    void otherTab.write([[key, mark]])
    await network.advance(5_000)
    expect(saving.current.state).toBe('saving')
    otherTab.close()
    await until(() => saving.current.state === 'local')
    network.goOnline('ann')
    await until(() => saving.current.state === 'saved' && !browser.marks.stored.has(key))
  })

  it('[S19][N4] an ended store, whose key, result and vote reach the room', async () => {
    const { browser, room, until, done, store } = await returnWith(votes)
    await until(() => browser.merges?.ended.length === 0)
    expect([await store(), room.unmerged.current]).toEqual([{ note: 'Note: of Ben', ticket: 'in' }, []])
    const barrier = room.barrier<string>('match', match)
    const view = barrier.observe()
    await done(view.loaded)
    const { last } = view.current
    expect([last?.seed, [...(last?.values?.values() ?? [])]]).toEqual([seed, ['rock', 'paper']])
    const { phase, values } = await done(barrier.wait({ value: 'rock' }))
    expect([phase, Object.fromEntries(values)]).toEqual([2, { ann: 'rock', c: 'scissors' }])
  })
})
