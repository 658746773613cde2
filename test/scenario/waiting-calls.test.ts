/** Calls that wait in their page, and must not wait too long or too little. */
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { abroad, night, ready, set, visit } from './apart.js'
import { distantRoom } from './distant-room.js'
import { Story } from './story.js'

describe('[S16] a read behind updates without `batch`', () => {
  async function open(seed: string) {
    const { story, followers } = await distantRoom(seed, [4, 80])
    return { story, store: (followers[1] as SimTab).page.room.store }
  }

  it('takes under a second after a slider has moved for 3 s', async () => {
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
    onTestFinished(() => warn.mockRestore())
    const { story, store } = await open('slider')
    for (let step = 1; step <= 180; step++) {
      void store.update('volume', () => step, { batch: false })
      await story.pass(1_000 / 60)
    }
    expect(await story.settle(store.entries(), 1_000)).toMatchObject([{ value: 180 }])
  })

  it('leaves each of a few updates its own revision', async () => {
    const { story, store } = await open('clicks')
    const updates = Promise.all([1, 2, 3].map((step) => store.update('volume', () => step, { batch: false })))
    await story.settle(store.entries())
    expect(new Set((await updates).map(({ revision }) => revision)).size).toBe(3)
  })
})

describe('[N12] a message right after `join` with `defaults`', () => {
  const defaults = { defaults: '2027-02' } as const
  const invited = { ...defaults, create: false }

  async function meet(seed: string) {
    const story = new Story(seed, abroad)
    const ann = await ready(story, visit(story, defaults))
    const bob = await ready(story, visit(story, invited))
    await set(story, ann, 'title', 'Monday')
    await story.pass(1_000)
    return { story, ann, bob }
  }

  it.each(['is new', 'returns', 'returns to a room that has reopened'])('arrives if its page %s', async (how) => {
    let { story, ann, bob } = await meet(how)
    if (how === 'returns') await night(story, bob)
    else if (how !== 'is new') {
      await night(story, ann, bob)
      ann = await ready(story, visit(story, invited, ann))
      await set(story, ann, 'title', 'Tuesday')
    }
    const heard: unknown[] = []
    ann.page.room.channel('news').listen((value) => heard.push(value))
    const { room } = visit(story, invited, how === 'is new' ? undefined : bob).page
    const sends = []
    // One at each instant of the visit's start, and one after it.
    for (let isLast = false; !isLast; await story.pass(20)) {
      isLast = room.status === 'ready'
      sends.push(room.channel('news').send(sends.length))
    }
    const sent = await story.settle(Promise.all(sends))
    expect(heard).toEqual([...sends.keys()])
    expect(sent).toEqual(sends.map(() => ({ delivered: [ann.page.room.peerId], unknown: [] })))
  })

  it('is dropped by its signal', async () => {
    const { story, ann } = await meet('signal')
    const heard: unknown[] = []
    ann.page.room.channel('news').listen((value) => heard.push(value))
    const { send } = visit(story, invited).page.room.channel('news')
    const stop = new AbortController()
    const aborted = send('dropped', { signal: stop.signal })
    stop.abort('stopped')
    await expect(aborted).rejects.toBe('stopped')
    await story.settle(send('kept'))
    expect(heard).toEqual(['kept'])
  })

  it.each(['is offline', 'finds no member', 'leaves'])('resolves without a target if its page %s', async (how) => {
    const { story, ann, bob } = await meet(how)
    await night(story, ann, bob)
    if (how === 'is offline') story.sim.registrar?.goDown()
    const { room } = visit(story, invited, how === 'is offline' ? ann : undefined).page
    const sent = room.channel('news').send(1)
    if (how === 'leaves') void room.leave()
    expect(await story.settle(sent, 13_000)).toEqual({ delivered: [], unknown: [] })
  })
})
