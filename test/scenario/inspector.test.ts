/** What the inspector and the option `debug` say of simulated rooms. */
import { expect, it } from 'vitest'
import { checkJoin } from '../../src/client/options.js'
import { RoomReader } from '../../src/inspector/reader.js'
import { reportOf } from '../../src/inspector/report.js'
import { sections } from '../../src/inspector/sections.js'
import { findingsOf } from '../../src/inspector/summary.js'
import { preview, shown } from '../../src/inspector/text.js'
import { logText } from '../../src/shared/log-text.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { isThorough } from '../thorough.js'
import { abroad, allInOne, lineageOf, night, ready, set, visit } from './apart.js'
import { metricsOf, Story } from './story.js'

function open(tab: SimTab): RoomReader {
  const reader = new RoomReader(tab.page.room, () => {})
  reader.resume()
  return reader
}

function rowsOf(reader: RoomReader, title: string): string[] {
  const rows = sections.find((section) => section.title === title)?.read(reader).rows ?? []
  return rows.map((row) => row.map(shown).join(' | '))
}

const causesOf = (reader: RoomReader): string[] => findingsOf(reader).map(({ cause }) => shown(cause))
const idOf = (tab: SimTab): string => tab.page.peerId.slice(0, 6)

it('names the peers that each wait is behind, also without a quorum, and reports no value', async () => {
  const story = new Story('waits', { registrar: true })
  const [a, b] = (await story.open(1, 1)) as [SimTab, SimTab]
  const [mine, other] = [a.page.room, b.page.room]
  await story.acquire(b, 'doc', { scope: 'tree', attributes: 'hidden' })
  await story.settle(other.semaphore('seats', { permits: 1 }).acquire())
  await story.settle(other.barrier('turn', { parties: 2 }).join())
  await story.settle(other.election('host').stand())
  await story.settle(other.store.set('jobs/1', 'hidden'))
  await story.settle(other.queue('jobs/').take())
  await story.settle(other.counter('visits').add(987_654))
  await story.settle(other.variable('draft').set('hidden'))
  await story.settle(other.intents.announce({ resource: 'doc', action: 'hidden' }))
  other.presence.declare('hidden')
  for (const room of [mine, other]) room.channel('reactions').listen(() => {})
  other.ballots.respond('rule', () => new Promise(() => {}))
  await story.pass(500)
  story.ask(a, 'doc/1')
  story.watch(mine.semaphore('seats', { permits: 1 }).acquire())
  story.watch(mine.barrier('turn', { parties: 2 }).wait())
  story.watch(mine.election('host').stand())
  story.watch(mine.queue('jobs/').take())
  story.watch(mine.ballots.propose('rule', 'hidden'))
  const reader = open(a)
  await story.pass(1_000)
  const waits = [
    `This page waits for the lock “doc”, behind ${idOf(b)}.`,
    `This page waits for the semaphore “seats”, behind ${idOf(b)}.`,
    `This page waits at the barrier “turn” for ${idOf(b)}.`,
    `This page stands in the election “host”, which ${idOf(b)} leads.`,
    'This page waits for a task of “jobs/”.',
    `This page waits for the ballot on “rule”, in which ${idOf(b)} did not vote yet.`,
  ]
  expect(causesOf(reader).slice(0, waits.length)).toEqual(waits)
  expect(rowsOf(reader, 'Holders and waiters')).toContain(`task “jobs/1”\ntries: 1 | ${idOf(b)} | `)
  for (const title of ['Store', 'Variables', 'Presence', 'Intents'])
    expect(rowsOf(reader, title).join()).toContain('"hidden"')
  expect(rowsOf(reader, 'Channels')).toEqual([`reactions | this page, ${idOf(b)}`])
  expect(rowsOf(reader, 'Counters')).toEqual(['visits | 987654'])
  expect(reportOf(reader, 'a browser')).toContain('visits | (omitted)')
  expect(reportOf(reader, 'a browser')).not.toMatch(/hidden|987654/)
  b.crash()
  await story.pass(5_000)
  expect(causesOf(reader)).toEqual([expect.stringContaining(`Out of reach: ${idOf(b)}`), ...waits])
})

it.runIf(isThorough)(
  '[N6] tells pages that have only each other that no member has the room which the server lists',
  async () => {
    const story = new Story('only listed', abroad)
    const founder = await ready(story, visit(story))
    founder.crash()
    const heard: string[] = []
    const listening = visit(story, { onWaiting: ({ reason }) => heard.push(reason) })
    const deaf = visit(story)
    const reader = open(deaf)
    for (let second = 3; second < 30; second++) {
      await story.pass(second === 3 ? 3_000 : 1_000)
      expect(causesOf(reader)[0]).toContain('has found no member')
    }
    expect([heard, deaf.page.warnings]).toEqual([['no-member'], [expect.stringContaining('(no-member)')]])
    await allInOne(story, [listening, deaf, visit(story, {}, founder)])
  },
)

it.runIf(isThorough)(
  '[N6] blames neither a disk nor an election when a newcomer finds only a member without a majority',
  async () => {
    const story = new Story('no admission', abroad)
    const [leader] = [await ready(story, visit(story)), await ready(story, visit(story))]
    await story.pass(3_000)
    leader.crash()
    const newcomer = visit(story)
    await story.pass(15_000)
    expect(newcomer.page.warnings).toEqual([expect.stringContaining('too few of its members are online')])
    expect(findingsOf(open(newcomer))[0]?.remedy).toContain('Open the room in the browsers of its other members')
  },
)

it.runIf(isThorough)(
  'lists a bounded part of a large store, finds the rest by the filter, and gets each value once',
  async () => {
    const story = new Story('large')
    const [a] = (await story.open(1)) as [SimTab]
    await story.settle(Promise.all(Array.from({ length: 120 }, (_, i) => a.page.room.store.set(`key-${i}`, i))))
    const reader = open(a)
    await story.pass(1_100)
    expect([rowsOf(reader, 'Store').length, reader.inventory?.keys.total]).toEqual([50, 120])
    expect(reader.inventory?.keys.rows.filter(({ value }) => value)).toEqual([])
    expect(rowsOf(reader, 'Limits')).toContain('storeKeys | 120 of 65536 | 0 %')
    reader.filter = '-99'
    await story.pass(600)
    await set(story, a, 'key-99', 'new')
    await story.pass(600)
    expect(rowsOf(reader, 'Store')).toEqual([expect.stringMatching(/^key-99 \| "new"/)])
  },
)

it.runIf(isThorough)('does not wake an idle room, and does not make a page go on alone', async () => {
  const story = new Story('only reads', abroad)
  // The leader of two voters goes on alone in any case (M2), so the other one is inspected.
  const [b, a] = [await ready(story, visit(story)), await ready(story, visit(story, { partition: 'continue' }))]
  const framesOf20s = async (): Promise<number> => {
    const before = metricsOf(a).framesSent
    await story.pass(20_000)
    return metricsOf(a).framesSent - before
  }
  await story.pass(20_000)
  const idle = await framesOf20s()
  const reader = open(a)
  expect(a.page.connection.isWaiting).toBe(false)
  expect(await framesOf20s()).toBeLessThan(1.2 * idle)
  b.crash()
  await story.pass(60_000)
  expect([a.page.room.status, lineageOf(a)?.epoch]).toEqual(['no-quorum', 0])
  expect(rowsOf(reader, 'Events').join('\n')).toContain(`status | no-quorum, missing ${idOf(b)}`)
})

it('logs links, elections and a merge without names or values, and shows what the merge has left', async () => {
  const story = new Story('merge', abroad)
  const [a, b] = [await ready(story, visit(story)), await ready(story, visit(story))]
  await story.pass(3_000)
  await night(story, b)
  await set(story, a, 'hidden key', 'hidden of a')
  await story.settle(a.page.room.variable('draft').set('of a'))
  await night(story, a)
  const lines: string[] = []
  const options = { partition: 'continue' as const, debug: (line: string) => lines.push(line) }
  const alone = await ready(story, visit(story, options, b))
  const reader = open(alone)
  await set(story, alone, 'hidden key', 'hidden of b')
  await story.settle(alone.page.room.variable('draft').set('of b'))
  await allInOne(story, [alone, visit(story, {}, a)])
  await story.pass(1_000)
  const log = lines.join('\n')
  expect(log).toMatch(/no-quorum.*this peer leads.*without its old quorum.*link: .* is up.*merges into.*carried over/s)
  expect(log).not.toContain('hidden')
  expect(lines.length).toBeLessThan(60)
  expect(causesOf(reader)).toContain('A merge has left 1 write unmerged.')
  expect(rowsOf(reader, 'Unmerged writes')).toEqual(['key “hidden key” | "hidden of b" | changed'])
  expect(rowsOf(reader, 'Store')).toEqual([expect.stringContaining('"hidden of a"')])
  expect(rowsOf(reader, 'Variables')).toEqual(['draft\nconflict of 2 values | "of b"\n"of a"'])
})

it.runIf(isThorough)('has the events from before it was loaded', async () => {
  const story = new Story('late', { registrar: true })
  const [a, b, c] = (await story.open(1, 1, 1)) as [SimTab, SimTab, SimTab]
  const [left, crashed] = [idOf(b), idOf(c)]
  await story.acquire(c, 'doc')
  c.crash()
  await story.pass(15_000)
  b.close()
  await story.pass(1_000)
  const reader = new RoomReader(a.page.room, () => {})
  await story.pass(100)
  const texts = reader.events.map(({ text }) => text)
  expect(texts).toContain(`the lease of ${crashed} has expired, and with it all that it held`)
  expect(texts).toContain(`${left} has left`)
})

it('keeps a line one line, without the credentials of a URL or a secret', () => {
  expect(logText('a\nb\u001b[31m\u202e\u2028')).toBe('a\\u{a}b\\u{1b}[31m\\u{202e}\\u{2028}')
  expect(logText('got wss://ann:pw@example.org:8/t/abc?token=1 closed')).toBe('got wss://example.org:8 closed')
  expect(logText(`comity:${'3f'.repeat(20)}:x`)).toBe('comity:…:x')
  expect(() => checkJoin('room', { debug: 'yes' })).toThrow('options.debug: expected a boolean or a function')
})

it('previews each kind of value, and cuts a long one', () => {
  const value = [1n, null, new Date(0), new Uint8Array(2_048), new Set(['a']), new Map([[1, { b: undefined }]])]
  expect(preview(value).value).toBe(
    '[1n, null, Date(1970-01-01T00:00:00.000Z), Uint8Array(2 KiB), Set {"a"}, Map {1: {b: undefined}}]',
  )
  expect(preview(Array(10_000).fill('text')).value).toMatch(/^.{160}…$/)
})
