/** Measures the cost of variables that many page loads have set, without a browser or a disk. */
import { deltaFor } from '../src/replica/delta.js'
import { meet } from '../src/replica/meeting.js'
import { encodeMessage, type Message } from '../src/replica/message.js'
import { findingsOf, firstOutline, nextOutline } from '../src/replica/ranges.js'
import { apply, emptyReplica, join, printOf, type Replica } from '../src/replica/replica.js'
import { isBefore, type Release } from '../test/released/builds.js'
import { beside } from './beside.js'
import { importRelease } from './release.js'
import type { Part } from './result.js'
import { median } from './samples.js'

const runs = 11
/** Numbers of page loads. */
const loads = [1, 1_000, 4_096, 20_000] as const
/** The length of the library's author ids, in code units. */
const authorLength = 17
const value = new TextEncoder().encode('Untitled 42')
const begun = Date.now()

const ranges = { deltaFor, findingsOf, firstOutline, nextOutline }
const present = { ...ranges, apply, emptyReplica, encodeMessage, join, meet, printOf }
type Code = typeof present
/** The questions and answers by which the asker gets what the answerer has, in their order. */
type Comparison = (asker: Replica, answerer: Replica) => Message[]

function byRanges({ deltaFor, findingsOf, firstOutline, nextOutline }: Code): Comparison {
  return (asker, answerer) => {
    const messages: Message[] = []
    for (let outline = firstOutline(asker); ;) {
      messages.push({ type: 'outline', outline })
      const findings = findingsOf(answerer, outline)
      if (!findings) return [...messages, { type: 'delta', delta: deltaFor(answerer, outline) }]
      messages.push({ type: 'findings', round: outline.round, findings })
      outline = nextOutline(asker, outline.round, findings)
    }
  }
}

/** A page load with an author of its own sets a variable. Returns the new version. */
function set(code: Code, replica: Replica, load: number, name: string, replaced: string | undefined): string {
  const author = `page ${load}`.padEnd(authorLength, '.')
  const update = { name, at: begun + load * 60_000, value, over: replaced === undefined ? [] : [replaced] }
  code.apply(replica, { author, number: 1, after: [...replica.tips], updates: [update] })
  return `${author}:1`
}

function ms(run: () => unknown): string {
  const samples = Array.from({ length: runs }, () => {
    const begun = performance.now()
    run()
    return performance.now() - begun
  })
  return median(samples).toFixed(2)
}

function row(
  code: Code,
  compare: Comparison,
  title: string,
  count: number,
  nameOf: (load: number) => string,
): { cells: string[]; inAll: number } {
  const [behind, ahead] = [code.emptyReplica(), code.emptyReplica()]
  const standing = new Map<string, string>()
  for (let load = 0; load < count; load += 1)
    standing.set(nameOf(load), set(code, behind, load, nameOf(load), standing.get(nameOf(load))))
  code.join(ahead, behind)
  set(code, ahead, count, nameOf(0), standing.get(nameOf(0)))
  const sizeOf = (messages: readonly Message[]) =>
    messages.reduce((sum, message) => sum + code.encodeMessage(message).byteLength, 0)
  const bytes = (messages: readonly Message[]) => sizeOf(messages).toLocaleString('en')
  const messages = compare(behind, ahead)
  const prints = [behind, ahead].map((replica): Message => ({ type: 'print', print: code.printOf(replica) }))
  const inAll = sizeOf([...prints, ...messages, ...compare(ahead, behind)])
  const cells = [
    `${title}, ${count.toLocaleString('en')} loads`,
    bytes(messages.filter((_, i) => i % 2 === 0)),
    bytes(messages.filter((_, i) => i % 2 === 1)),
    inAll.toLocaleString('en'),
    String(messages.length / 2),
    ms(() => bytes(compare(behind, ahead))),
    bytes(compare(code.emptyReplica(), ahead)),
    ms(() => [code.printOf(ahead), code.meet(ahead, behind, [])]),
  ]
  return { cells, inAll }
}

function measure(code: Code, compare: Comparison): Pick<Part, 'tables' | 'growth'> {
  const head = [
    'they set',
    'asked',
    'answered',
    'in all',
    'round trips',
    'computing, ms',
    'to a new browser',
    'saving, ms',
  ]
  const same = loads.map((count) => ({ count, ...row(code, compare, 'the same variable', count, () => 'title') }))
  const own = loads.slice(1, 3).map((count) => row(code, compare, 'one of its own', count, (load) => `item ${load}`))
  const points = same.map(({ count, inAll }) => [count, inAll] as const)
  return {
    tables: [{ head, rows: [...same, ...own].map(({ cells }) => cells) }],
    growth: [{ id: 'replica-sync', title: 'Sync of one differing value', size: 'page loads', unit: 'bytes', points }],
  }
}

/** `release`: measured too, unless it is older than 0.3.0. */
export async function benchReplica(release: Release | null): Promise<Part> {
  const title = 'two replicas that differ in one value, after page loads that have each set a short text: bytes'
  const part = { id: 'replica', title, rows: [], notes: [], problems: [], ...measure(present, byRanges(present)) }
  if (release === null || isBefore(release, '0.3.0')) return part
  const code = await importRelease<Code>(release, [
    'src/replica/delta.ts',
    'src/replica/ranges.ts',
    'src/replica/replica.ts',
    'src/replica/message.ts',
    'src/replica/meeting.ts',
  ])
  return { ...part, ...beside(part, release, measure(code, byRanges(code))) }
}
