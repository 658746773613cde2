/**
 * Records what a browser keeps beside its log, for `stored-browser.test.ts`:
 * `node --import ./scripts/resolve.ts test/released/record-browser.ts VERSION`. It never overwrites a recording.
 */
import { writeFileSync } from 'node:fs'
import process from 'node:process'
import { serialize } from 'node:v8'
import { gzipSync } from 'node:zlib'
import { JSDOM } from 'jsdom'
import { createElement as h } from 'react'
import { createRoot } from 'react-dom/client'
import type { Merges } from '../../src/contract/merges.js'
import { type EditView, RoomProvider, useEdit } from '../../src/react/index.js'
import type { Mark } from '../../src/shared/unsent-marks.js'
import type { SimBrowser } from '../../src/simulation/doubles/browser.js'
import { doublesOf } from '../../src/testing/doubles.js'
import { set } from '../scenario/apart.js'
import { openGates } from '../scenario/gates.js'
import { todaysPages } from './mailbox-code.js'
import { match, Trip } from './stored-mailbox.js'

export interface RecordedBrowser {
  /** Has the entry of `useEdit` for Ann's text in the key `note`. */
  readonly draft: Merges
  /** The mark of a tab in whose memory a call waits. */
  readonly mark: Mark
  /** Has an ended store with `ticket` and its `numbers`, and with the `rounds` of `match`: a result and a vote. */
  readonly votes: Merges
  /** The seed that the players got with that result. */
  readonly seed: number
}

const version = process.argv[2]
if (!/^\d+\.\d+\.\d+$/.test(version ?? ''))
  throw new Error('usage: test/released/record-browser.ts VERSION, such as 0.13.0')

/** Ann's text crosses Ben's. Then she goes offline, and a call of hers waits. */
async function typeAndWait(): Promise<Pick<RecordedBrowser, 'draft' | 'mark'>> {
  const trip = new Trip(todaysPages, {})
  const [ben, ann] = [await trip.enter('ben'), await trip.enter('ann')]
  const browser = doublesOf(trip.network).seats().at(-1)?.browser as SimBrowser
  await trip.done(ben.room.store.set('note', 'Note:'))

  const { window } = new JSDOM()
  Object.assign(globalThis, { window })
  const field = {} as EditView<string>
  const Field = () => void Object.assign(field, useEdit<string>('note', { initial: '' }))
  const root = createRoot(window.document.createElement('div'))
  root.render(h(RoomProvider, { room: ann.room }, h(Field)))
  await trip.until(() => field.value === 'Note:')
  void ben.room.store.set('note', 'Note: of Ben')
  field.set('Note: Do not send the invoice')
  await trip.until(() => ann.room.unmerged.current.length > 0)
  root.unmount()
  await trip.network.settle()
  const draft = browser.merges as Merges

  trip.checkPut = () => {
    throw new Error('offline')
  }
  trip.network.goOffline('ann')
  ann.room.store.compareAndSet('seat', { revision: 0 }, 'ann').catch(() => {})
  const markOf = () => [...browser.marks.stored.values()].find((mark) => mark !== true && mark.isInMemory)
  await trip.until(() => markOf() !== undefined)
  const mark = markOf() as Mark
  await trip.network.close()
  return { draft, mark }
}

/** A gate passes a phase with another, and votes again when it is out of range. Its history loses the merge. */
async function voteApart(): Promise<Pick<RecordedBrowser, 'votes' | 'seed'>> {
  const { story, gates, part, connect } = await openGates('recorded votes')
  const [first, , apart] = gates
  const vote = ({ page }: typeof first, value: string) => page.room.barrier('match', match).wait({ value })
  const [{ seed }] = await story.settle(Promise.all([vote(first, 'rock'), vote(apart, 'paper')]))
  part(apart)
  await set(story, first, 'title', 'Concert')
  await story.settle(apart.page.room.store.set('ticket', 'in'), 20_000)
  story.watch(vote(apart, 'scissors'))
  await story.pass(1_000)
  connect()
  await story.until(() => apart.browser.archived.size > 0)
  return { votes: apart.browser.merges as Merges, seed }
}

const recorded: RecordedBrowser = { ...(await voteApart()), ...(await typeAndWait()) }
// IndexedDB stores a structured clone too, and each later Node reads this form.
writeFileSync(new URL(`browser-${version}.v8.gz`, import.meta.url), gzipSync(serialize(recorded)), { flag: 'wx' })
