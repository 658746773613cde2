import { beforeAll, describe, expect, it } from 'vitest'
import { type Backup, encodeBackup } from '../../src/host/backup/format.js'
import { encode } from '../../src/shared/codec.js'
import { encodeValue } from '../../src/shared/value.js'
import { abroad, night, ready, storeOf, visit } from './apart.js'
import { Story } from './story.js'

async function emptyRoom(seed: string) {
  const story = new Story(seed, abroad)
  const tab = await ready(story, visit(story))
  return { story, tab, room: tab.page.room }
}

const doc = { tags: new Set(['new']), at: new Date(5) }
const backupOf = (parts: Partial<Backup>) =>
  encodeBackup({ revision: 1, keys: [], counters: [], variables: [], ...parts })
const many = (count: number, value: unknown = 0) =>
  Array.from({ length: count }, (_, i) => [`k${i}`, encodeValue(value)] as const)
let data: Uint8Array

beforeAll(async () => {
  const { story, room } = await emptyRoom('source')
  await story.settle(room.store.set('doc', doc))
  await story.settle(room.store.set('here', true, { ephemeral: true }))
  await story.settle(room.counter('visits').add(7))
  await story.settle(room.variable('theme').set('dark'))
  data = await story.settle(room.export())
})

describe('an export', () => {
  it('brings lasting keys, counters and variables into another room, and can be repeated', async () => {
    const { story, tab, room } = await emptyRoom('target')
    expect(await story.settle(room.import(data))).toEqual({ written: 3, skipped: [] })
    expect(await storeOf(story, tab)).toEqual({ doc })
    expect([await story.settle(room.counter('visits').get()), room.variable('theme').current]).toEqual([7, 'dark'])
    expect(await story.settle(room.import(data))).toEqual({ written: 0, skipped: ['doc', 'visits', 'theme'] })
  })

  it('replaces what exists with overwrite', async () => {
    const { story, tab, room } = await emptyRoom('overwritten')
    await story.settle(
      Promise.all([room.store.set('doc', 1), room.counter('visits').add(1), room.variable('theme').set('light')]),
    )
    expect(await story.settle(room.import(data.slice().buffer, { overwrite: true }))).toEqual({
      written: 3,
      skipped: [],
    })
    expect([await storeOf(story, tab), await story.settle(room.counter('visits').get())]).toEqual([{ doc }, 7])
  })

  it('is written once by two pages that import it together', async () => {
    const { story, room } = await emptyRoom('together')
    const backup = backupOf({ keys: many(5), counters: [['n', 3]] })
    const [one, other] = await story.settle(Promise.all([room.import(backup), room.import(backup)]))
    expect([one.written + other.written, one.skipped.length + other.skipped.length]).toEqual([6, 6])
  })

  it('with large values is split into transactions that fit', async () => {
    const { story, room } = await emptyRoom('large')
    expect((await story.settle(room.import(backupOf({ keys: many(9, 'x'.repeat(65_000)) })))).written).toBe(9)
  })

  it('is made without a quorum if it is local, and bad data is refused without one', async () => {
    const { story, tab, room } = await emptyRoom('alone')
    const other = await ready(story, visit(story))
    await story.settle(room.import(data))
    await story.pass(3_000)
    await night(story, other, tab)
    const alone = visit(story, { until: 'local' }, other).page.room
    const local = await story.settle(alone.export({ consistency: 'local' }), 1_000)
    await expect(story.settle(alone.import(local.slice(1)), 100)).rejects.toMatchObject({ code: 'invalid-export' })
    const target = await emptyRoom('restored')
    expect((await target.story.settle(target.room.import(local))).written).toBe(3)
  })
})

describe('an import writes nothing of', () => {
  it('an export that is cut or altered at any byte', async () => {
    const { story, tab, room } = await emptyRoom('damaged')
    for (let at = 0; at < data.length; at++)
      for (const bad of [data.slice(0, at), data.map((byte, i) => (i === at ? byte ^ 1 : byte))])
        await expect(story.settle(room.import(bad))).rejects.toMatchObject({ name: 'InvalidExportError' })
    expect(await storeOf(story, tab)).toEqual({})
  })

  const keys = many(1)
  it.each([
    ['empty data', new Uint8Array(), { reason: 'empty' }],
    ['a text', 'comity', { name: 'TypeError' }],
    ['a later format', encode(['comity', 2, {}]), { reason: 'newer-format' }],
    ['a value that is none', backupOf({ keys: [...keys, ['z', Uint8Array.of(0xff)]] }), { reason: 'damaged' }],
    ['a repeated key', backupOf({ keys: [...keys, ...keys] }), { reason: 'damaged' }],
    ['too many keys', backupOf({ keys: many(65_537) }), { name: 'LimitExceededError', limit: 'storeKeys' }],
    ['too many variables', backupOf({ keys, variables: many(4_097) }), { limit: 'variables' }],
    ['too large a value', backupOf({ keys, variables: many(1, 'x'.repeat(70_000)) }), { limit: 'valueBytes' }],
    ['too long a name', backupOf({ keys, counters: [['n'.repeat(2_000), 1]] }), { limit: 'counterName' }],
  ])('%s', async (seed, bad, error) => {
    const { story, tab, room } = await emptyRoom(seed)
    await expect(story.settle(room.import(bad))).rejects.toMatchObject(error)
    expect(await storeOf(story, tab)).toEqual({})
  })
})
