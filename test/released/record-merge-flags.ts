/**
 * Records a browser's record of merges with `isLarge` and with `isNewcomer`, for `stored-merge.test.ts`:
 * `node --import ./scripts/resolve.ts test/released/record-merge-flags.ts VERSION`. It never overwrites a recording.
 */
import { writeFileSync } from 'node:fs'
import process from 'node:process'
import { serialize } from 'node:v8'
import { gzipSync } from 'node:zlib'
import type { Merges } from '../../src/contract/merges.js'
import { abroad, ready, set, visit } from '../scenario/apart.js'
import { openGates } from '../scenario/gates.js'
import { Story } from '../scenario/story.js'

const version = process.argv[2]
if (!/^\d+\.\d+\.\d+$/.test(version ?? ''))
  throw new Error('usage: test/released/record-merge-flags.ts VERSION, such as 0.10.0')

/** With few keys, only `isLarge` says that the store had the larger limit. */
async function endLargeStore(): Promise<Merges | undefined> {
  const options = { partition: 'continue', continueAfter: 2_000 } as const
  const { story, gates, part, connect } = await openGates('recorded large store', options)
  const [first, , apart] = gates
  await set(story, first, 'title', 'Concert')
  part(apart)
  await set(story, first, 'ticket/1', 'in')
  await story.settle(apart.page.room.store.set('ticket/2', 'in'), 20_000)
  connect()
  await story.until(() => apart.browser.archived.size > 0)
  return apart.browser.merges
}

/** The record during a browser's first download of the variables, and after it. */
async function downloadVariables(): Promise<Record<'newcomer' | 'caughtUp', Merges | undefined>> {
  const story = new Story('recorded newcomer', abroad)
  const member = await ready(story, visit(story, {}))
  const write = (i: number) => member.page.room.variable(`item/${i}`).set(new Uint8Array(1_000))
  await story.settle(Promise.all(Array.from({ length: 400 }, (_, i) => write(i))))
  const { browser } = visit(story, { create: false })
  story.sim.ether.narrow(browser.id, 400)
  await story.until(() => browser.merges?.isNewcomer === true, 60_000)
  const newcomer = browser.merges
  await story.until(() => browser.merges?.isNewcomer === false, 60_000)
  return { newcomer, caughtUp: browser.merges }
}

const bytes = gzipSync(serialize({ large: await endLargeStore(), ...(await downloadVariables()) }))
writeFileSync(new URL(`merge-flags-${version}.v8.gz`, import.meta.url), bytes, { flag: 'wx' })
