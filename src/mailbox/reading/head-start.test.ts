/** A page returns beside a colleague who has gone on from the box's copy. */
import { describe, expect, it } from 'vitest'
import { everyNth, isThorough } from '../../../test/thorough.js'
import { planWitnessedTrip } from '../test-trip.js'

const latency = 60
const roomBytes = 100_000
const steps = (count: number, ms: number) => Array.from({ length: count }, (_, i) => i * ms)

type Trip = Awaited<ReturnType<typeof planWitnessedTrip>>
type Person = Awaited<ReturnType<Trip['enter']>>

/** What happens between her last visit and his, what he does, and whether her history then ends in a merge. */
const stories: Record<
  string,
  { before?(trip: Trip): Promise<void>; his?(ben: Person): Promise<unknown>; merges?: true }
> = {
  'he has written': { his: (ben) => ben.set('note', 'new') },
  'he has only changed a variable': {
    his: async (ben) => void ben.room.variable('mood').set('fine'),
  },
  'he has only read': { merges: true },
  'she has looked in several times': {
    async before({ visit }) {
      for (let i = 0; i < 4; i++) await visit('ann', ({ store }) => store())
    },
    his: (ben) => ben.set('note', 'new'),
    merges: true,
  },
  'she has written offline': {
    async before({ enter, doubles }) {
      doubles.setLine('ann', 'offline')
      const ann = await enter('ann')
      await ann.set('hers', 1)
      await ann.crash()
      doubles.setLine('ann', 'up')
    },
    his: (ben) => ben.set('note', 'new'),
    merges: true,
  },
}

/** Ann has left a large room last, and Ben is in it now. */
async function tell(name: string) {
  const { before, his, merges } = stories[name] ?? {}
  const trip = await planWitnessedTrip({ latency })
  const { enter, done, network, doubles } = trip
  doubles.mailbox.delay = () => latency / 2
  const ann = await enter('ann')
  for (const i of steps(10, 1)) await ann.set(`large/${i}`, new Uint8Array(roomBytes / 10).fill(i))
  await ann.set('note', 'old')
  const token = await done(ann.room.locks.request('desk', (lock) => lock.token))
  await ann.saved()
  ann.page.close()
  await network.advance(3_000)
  await before?.(trip)
  const ben = await enter('ben')
  await his?.(ben)
  await network.advance(3_000)
  await ben.saved()
  const whole = { ...(await ben.store()), ...(name.endsWith('offline') && { hers: 1 }) }
  return { ...trip, ben, token, whole, merges }
}

/** Her page has to be open. */
function slowHerDisk(doubles: Trip['doubles']): void {
  const [room] = doubles.rooms.values()
  const hers = room?.seats.find(({ browser }) => browser.id === doubles.idOf('ann'))
  for (const { condition } of hers?.browser.disks.values() ?? []) condition.stallMs = 6 * latency
}

describe('[X14] a page that returns begins from the copy', () => {
  it.each(everyNth(Object.keys(stories), isThorough ? 1 : 5, 4))(
    'and gets no snapshot from her colleague, if %s',
    async (story) => {
      const { open, done, ben, token, whole, merges, warnings } = await tell(story)
      const sentBefore = (await done(ben.room.metrics())).bytesSent
      const ann = await open('ann')
      const causes: string[] = []
      ann.room.addEventListener('reset', ({ detail }) => causes.push(detail.cause))
      expect(await done(ann.room.locks.request('desk', (lock) => lock.token))).toBeGreaterThan(token)
      expect((await done(ben.room.metrics())).bytesSent - sentBefore).toBeLessThan(roomBytes / 5)
      expect([causes.includes('merged'), await ann.store(), await ben.store()]).toEqual([Boolean(merges), whole, whole])
      expect([ann.room.unmerged.current, warnings.filter((text) => !text.includes('unreachable'))]).toEqual([[], []])
    },
  )

  it('also if his claim arrives while her slow disk stores the copy', async () => {
    const { open, done, doubles, ben, whole } = await tell('he has written')
    const sentBefore = (await done(ben.room.metrics())).bytesSent
    const ann = await open('ann')
    const { peerId } = ann.room
    slowHerDisk(doubles)
    expect([await ann.store(), ann.room.peerId]).toEqual([whole, peerId])
    expect((await done(ben.room.metrics())).bytesSent - sentBefore).toBeLessThan(roomBytes / 5)
  })

  it('and gets the writes that the copy lacks', async () => {
    const { enter, ben, doubles, whole } = await tell('he has written')
    doubles.mailbox.passes = ({ call }) => call !== 'put'
    await ben.set('note', 'newer')
    expect(await (await enter('ann')).store()).toEqual({ ...whole, note: 'newer' })
  })

  it('but carries a write that her last page has not sent', async () => {
    const { enter, network, doubles } = await planWitnessedTrip({ latency })
    const ann = await enter('ann')
    await ann.set('note', 'old')
    await ann.saved()
    doubles.mailbox.passes = ({ call }) => call !== 'put'
    await ann.set('hers', 1)
    ann.page.close()
    await network.advance(3_000)
    doubles.mailbox.passes = () => true
    const ben = await enter('ben')
    // His log has to be longer than hers.
    for (const i of steps(5, 1)) await ben.set('note', i)
    await ben.saved()
    const both = { note: 4, hers: 1 }
    expect([await (await enter('ann')).store(), await ben.store()]).toEqual([both, both])
  })

  it.runIf(isThorough)('and can then lead, and give the room to a newcomer', async () => {
    const { enter, until, network, ben, whole } = await tell('he has written')
    const ann = await enter('ann')
    await network.advance(3_000)
    ben.page.close()
    await until(() => ann.room.members.current.length === 1)
    await ann.set('note', 'hers')
    expect(await (await enter('cat')).store()).toEqual({ ...whole, note: 'hers' })
  })

  const faults = ['her tab crashes', 'his tab crashes', 'his tab closes', 'her line dies', 'she opens a second tab']
  const cases = Object.keys(stories).flatMap((story) =>
    faults.flatMap((fault) => steps(50, 40).map((ms) => [story, fault, ms] as const)),
  )
  it.each(everyNth(cases, isThorough ? 206 : cases.length, 1_030))(
    '%s, and %s after %i ms: no write is lost',
    async (story, fault, ms) => {
      const { open, enter, done, network, doubles, ben, whole, token } = await tell(story)
      let ann = await open('ann')
      if (ms % 80 === 0) slowHerDisk(doubles)
      await network.advance(ms)
      if (fault === 'his tab crashes') ben.page.crash()
      else if (fault === 'his tab closes') ben.page.close()
      else if (fault === 'her line dies') doubles.setLine('ann', 'silent')
      else if (fault === 'she opens a second tab') ann = await open('ann')
      else {
        await ann.crash()
        ann = await open('ann')
      }
      await ann.set('after', 1)
      doubles.setLine('ann', 'up')
      expect(await done(ann.room.locks.request('desk', (lock) => lock.token))).toBeGreaterThan(token)
      await ann.saved()
      const all = { ...whole, after: 1 }
      expect([await ann.store(), await (await enter('cat')).store(), ann.room.unmerged.current]).toEqual([all, all, []])
    },
  )
})
