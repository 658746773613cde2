import { describe, expect, it } from 'vitest'
import type { Command } from '../command.js'
import { decodeMachine, encodeMachine } from '../machine.js'
import { claimsOf, viewOf } from '../registry.js'
import { lock, put, roomAt, stateOf, transaction } from '../test-script.js'
import { queue } from './queue.js'
import { Works } from './test-queue.js'

const stale = { type: 'failed', failure: { code: 'stale-fence' } }
const write = (key: string) =>
  ({ type: 'set', key, value: Uint8Array.of(1), fence: null, ephemeral: false }) as const satisfies object

describe('a queue', () => {
  it('hands out the oldest task first, and the tasks of one transaction by their names', () => {
    const w = new Works('ann', 'bob')
    w.push('bob', 'z', 'a')
    w.send('bob', transaction({ success: [write('jobs/n'), write('jobs/m'), write('other')] }))
    const takes = [1, 2, 3, 4, 5].map(() => w.take('ann'))
    expect(takes.map((take) => w.task('ann', take))).toEqual(['z 1', 'a 1', 'm 1', 'n 1', null])
  })

  it('gives a task to the waiting worker with the fewest tasks, then to the one that has waited longest', () => {
    const w = new Works('ann', 'bob', 'cid')
    const first = w.take('ann')
    w.push('ann', '1')
    const more = [w.take('ann'), w.take('bob'), w.take('cid')] as const
    w.push('ann', '2', '3', '4')
    expect([w.task('ann', first), w.task('bob', more[1]), w.task('cid', more[2]), w.task('ann', more[0])]).toEqual([
      '1 1',
      '2 1',
      '3 1',
      '4 1',
    ])
  })

  it('gives a released task back to its old place', () => {
    const w = new Works('ann', 'bob')
    w.push('ann', '1', '2')
    w.fail('ann', w.take('ann'))
    w.pass(1_000)
    expect([w.take('bob'), w.take('bob')].map((take) => w.task('bob', take))).toEqual(['1 2', '2 1'])
  })

  it('hands a key out once, even if it belongs to two queues', () => {
    const w = new Works('ann', 'bob')
    w.push('ann', 'video/1')
    const [ann, bob] = [w.take('ann', { prefix: 'jobs/video/' }), w.take('bob')]
    expect([w.task('ann', ann), w.task('bob', bob)]).toEqual(['video/1 1', null])
  })

  it('withdraws a request that waits', () => {
    const w = new Works('ann', 'bob')
    const [ann, bob] = [w.take('ann'), w.take('bob')]
    w.send('ann', { type: 'queue.release', request: ann })
    w.push('ann', '1')
    expect([w.task('ann', ann), w.task('bob', bob)]).toEqual([null, '1 1'])
  })
})

describe('a worker that dies', () => {
  it('leaves its tasks to the others, and gets none of them for its own waiting requests', () => {
    const w = new Works('ann', 'bob', 'cid')
    w.push('cid', '1', '2')
    for (let i = 0; i < 3; i += 1) w.take('ann')
    const bob = [w.take('bob'), w.take('bob')]
    w.crash('ann')
    expect(bob.map((take) => w.task('bob', take))).toEqual(['1 2', '2 2'])
    expect(queue.in(w.room.script.state).waits).toEqual([])
  })

  it('a task that crashes each worker rests after five, until it is tried again or written again', () => {
    const w = new Works('ann', 'bob')
    w.push('bob', 'bad', 'good')
    const crashes = [1, 2, 3, 4, 5].map(() => {
      const task = w.task('ann', w.take('ann'))
      w.crash('ann')
      return task
    })
    expect(crashes).toEqual([1, 2, 3, 4, 5].map((tries) => `bad ${tries}`))
    expect(w.task('ann', w.take('ann'))).toBe('good 1')
    const waits = w.take('ann')
    expect(viewOf(w.room.script.state, 'queue', 'jobs/')).toEqual({
      waiting: 0,
      delayed: 0,
      taken: [{ key: 'jobs/good', peerId: 'ann', user: 'browser', tries: 1 }],
      resting: ['jobs/bad'],
    })
    const retry = (options: { prefix: string; key: string | null }) =>
      w.told('bob', w.send('bob', { type: 'queue.retry', ...options }))
    expect(retry({ prefix: 'jobs/', key: 'jobs/good' })).toEqual({ type: 'queue.retried', count: 0 })
    expect(retry({ prefix: 'other/', key: null })).toEqual({ type: 'queue.retried', count: 0 })
    expect(retry({ prefix: 'jobs/', key: null })).toEqual({ type: 'queue.retried', count: 1 })
    expect(w.task('ann', waits)).toBe('bad 1')
    for (let i = 0; i < 5; i += 1) {
      w.crash('ann')
      w.take('ann')
    }
    w.crash('ann')
    w.send('bob', { type: 'store.delete', key: 'jobs/good', fence: null })
    const last = w.take('ann')
    expect(w.task('ann', last)).toBeNull()
    w.push('bob', 'bad')
    expect(w.task('ann', last)).toBe('bad 1')
  })

  it('a sleeper that wakes up cannot finish a task that another worker has by now', () => {
    const w = new Works('ann', 'bob')
    w.send('ann', lock('a', { lease: 60_000 }))
    w.push('bob', '1')
    const [ann, bob] = [w.take('ann'), w.take('bob')]
    w.expire('ann', 10_000)
    expect(w.task('bob', bob)).toBe('1 2')
    expect(w.done('ann', ann)).toMatchObject(stale)
    expect(w.done('bob', bob)).toMatchObject({ type: 'store.deleted', existed: true })
  })

  it('is offered one task at most while it sleeps, so that its tasks do not use up their tries', () => {
    const w = new Works('ann', 'bob')
    w.send('ann', lock('a', { lease: 60_000 }))
    w.push('bob', '1')
    const held = w.take('ann')
    const waits = w.take('ann')
    for (let silence = 10_000; silence < 60_000; silence += 1_000) w.expire('ann', silence)
    const { ann } = w.room.sessions
    expect(w.lost).toEqual([`${ann} ${waits} revoked`, `${ann} ${held} expired`])
    expect(w.task('bob', w.take('bob'))).toBe('1 2')
    expect(stateOf(w.room.script.state, ann, 1)).toBe('held')
  })
})

describe('a try', () => {
  it('does not count for pages that die before they have the task, withdraw, or say goodbye', () => {
    const w = new Works('ann', 'bob', 'cid', 'dan')
    const [, bob, cid, dan] = [w.take('ann'), w.take('bob'), w.take('cid'), w.take('dan')]
    w.push('dan', '1')
    w.crash('ann')
    w.send('bob', { type: 'queue.release', request: bob })
    w.start('cid', cid)
    w.close('cid')
    expect(w.task('dan', dan)).toBe('1 1')
  })

  it('is followed by a delay that doubles up to five minutes, for any number of tries', () => {
    const w = new Works('ann')
    w.push('ann', '1')
    let request = w.take('ann')
    for (let tries = 1; tries < 40; tries++) {
      w.start('ann', request, { tries: 40 })
      w.fail('ann', request)
      request = w.take('ann')
      w.pass(Math.min(300_000, 500 * 2 ** tries) - 100)
      expect(viewOf(w.script.state, 'queue', 'jobs/')).toMatchObject({ waiting: 1, delayed: 1 })
      w.pass(100)
      expect(w.task('ann', request)).toBe(`1 ${tries + 1}`)
    }
  })

  it('goes to another page than the one that failed, although that one has waited longer', () => {
    const w = new Works('ann', 'bob')
    w.push('ann', '1')
    w.fail('ann', w.take('ann'))
    const [ann, bob] = [w.take('ann'), w.take('bob')]
    w.pass(1_000)
    expect([w.task('ann', ann), w.task('bob', bob)]).toEqual([null, '1 2'])
  })

  it('waits no more than 10 s for a page that keeps its own task', () => {
    const w = new Works('ann', 'bob')
    w.push('ann', '1', '2')
    w.take('bob')
    w.fail('ann', w.take('ann'))
    const again = w.take('ann')
    w.pass(1_000)
    expect(w.task('ann', again)).toBeNull()
    w.pass(10_000)
    expect(w.task('ann', again)).toBe('2 2')
  })

  it('is neither started nor failed by another page, nor with too long a delay', () => {
    const w = new Works('ann', 'bob')
    w.push('ann', '1')
    const ann = w.take('ann')
    for (const sent of [w.start('bob', ann), w.fail('bob', ann)])
      expect(w.told('bob', sent)).toMatchObject({ failure: { code: 'lock-lost' } })
    for (const sent of [w.start('ann', ann, { delay: 1e15 }), w.fail('ann', ann, 1e15)])
      expect(w.told('ann', sent)).toMatchObject({ failure: { code: 'limit-exceeded' } })
  })
})

describe('a task that changes while a worker has it', () => {
  it('is taken from the worker, and the new value is handed out as a new task', () => {
    const w = new Works('ann', 'bob')
    w.push('bob', '1')
    const [ann, bob] = [w.take('ann'), w.take('bob')]
    w.send('bob', put('jobs/1', { value: Uint8Array.of(2) }))
    expect(w.lost).toEqual([`${w.room.sessions.ann} ${ann} revoked`])
    expect(w.told('bob', bob)).toMatchObject({ value: Uint8Array.of(2), tries: 1 })
    expect(w.done('ann', ann)).toMatchObject(stale)
  })

  it('is taken from the worker when it is deleted, and leaves nothing behind', () => {
    const w = new Works('ann', 'bob')
    w.push('bob', '1')
    const ann = w.take('ann')
    w.send('bob', { type: 'store.delete', key: 'jobs/1', fence: null })
    expect(w.lost).toEqual([`${w.room.sessions.ann} ${ann} revoked`])
    expect(Buffer.from(encodeMachine(w.room.script.state)).includes('queue"')).toBe(false)
  })

  it('ends with the page that pushed it, if its key is ephemeral', () => {
    const w = new Works('ann', 'bob')
    w.send('bob', put('jobs/1', { ephemeral: true }))
    const ann = w.take('ann')
    expect(w.task('ann', ann)).toBe('1 1')
    w.crash('bob')
    expect(w.lost).toEqual([`${w.room.sessions.ann} ${ann} revoked`])
  })
})

describe('a retry is kept from the page that has failed it', () => {
  it('while another page is between two tasks', () => {
    const w = new Works('ann', 'bob')
    w.push('bob', '1', '2')
    const [ann, bob] = [w.take('ann'), w.take('bob')]
    w.done('bob', bob)
    w.fail('ann', ann, 0)
    const again = w.take('ann')
    w.pass(10)
    expect([w.task('ann', again), w.task('bob', w.take('bob'))]).toEqual([null, '1 2'])
  })

  it('but not for a page that has stopped taking tasks', () => {
    const w = new Works('ann', 'bob')
    w.push('bob', '1', '2')
    const [ann, bob] = [w.take('ann'), w.take('bob')]
    w.done('bob', bob)
    w.fail('ann', ann, 2_000)
    const again = w.take('ann')
    w.pass(2_000)
    expect(w.task('ann', again)).toBe('1 2')
  })

  it('while another page gets a retry in the same entry', () => {
    const w = new Works('ann', 'bob')
    w.push('bob', '1', '2')
    for (const request of [w.take('ann'), w.take('ann')]) w.fail('ann', request)
    const [ann, bob] = [w.take('ann'), w.take('bob')]
    w.pass(1_000)
    expect([w.task('ann', ann), w.task('bob', bob)]).toEqual([null, '1 2'])
  })
})

it('a result that is written under the fence of a task is refused once another worker has the task', () => {
  const w = new Works('ann', 'bob')
  w.push('bob', '1')
  const ann = w.take('ann')
  const told = w.told('ann', ann)
  const fence = told?.type === 'queue.taken' ? { name: told.key, token: told.token } : null
  const result = (peer: 'ann' | 'bob') => w.told(peer, w.send(peer, put('result', { fence })))
  expect(result('ann')).toMatchObject({ type: 'store.set' })
  expect(result('bob')).toMatchObject(stale)
  w.send('ann', { type: 'queue.release', request: ann })
  expect(result('ann')).toMatchObject(stale)
})

it('[S10] tasks, tries and waiting workers survive a snapshot', () => {
  const w = new Works('ann', 'bob')
  w.push('bob', '1')
  const [ann, bob] = [w.take('ann'), w.take('bob')]
  const { script, sessions } = w.room
  script.state = decodeMachine(encodeMachine(script.state))
  expect(claimsOf(script.state, sessions.ann)).toEqual([
    { session: sessions.ann, request: ann, lease: 10_000, answer: w.told('ann', ann) },
  ])
  w.crash('ann')
  expect(w.task('bob', bob)).toBe('1 2')
})

describe('bad input', () => {
  it('is refused with the name of the limit, and changes nothing', () => {
    const w = new Works('ann')
    const limitOf = (options: Partial<Extract<Command, { type: 'queue.take' }>>) => {
      const told = w.told('ann', w.take('ann', options))
      return told?.type === 'failed' ? told.failure.details?.['limit'] : told
    }
    expect([{ lease: 0 }, { lease: 1e9 }, { prefix: 'x'.repeat(1_025) }].map(limitOf)).toEqual([
      'lease',
      'lease',
      'storeKey',
    ])
    expect(queue.in(w.room.script.state).waits).toEqual([])
    for (let i = 0; i < 1_024; i += 1) w.take('ann')
    expect(limitOf({})).toBe('queueWaits')
  })

  it('a room with an older machine refuses workers, and keeps the tasks', () => {
    const { script, sessions } = roomAt(2, 'ann')
    script.send(sessions.ann, put('jobs/1'))
    const take = { type: 'queue.take', prefix: 'jobs/', lease: 10_000 } as const
    expect(script.send(sessions.ann, take).outcome).toMatchObject({ failure: { code: 'incompatible-peer' } })
    script.raise()
    expect(script.send(sessions.ann, take).outcome).toMatchObject({ type: 'queue.taken', key: 'jobs/1' })
  })
})
