/** The saved state of a release's merge that was cut off (`record-merge.ts`), in today's code. */
import { readFileSync } from 'node:fs'
import { deserialize } from 'node:v8'
import { gunzipSync } from 'node:zlib'
import { expect, it } from 'vitest'
import { abroad, ready, storeOf } from '../scenario/apart.js'
import { goingOn, listOf } from '../scenario/gates.js'
import { Story } from '../scenario/story.js'

it.each(['0.9.0'])('[N3] a page shows the state that %s has saved, and goes on from it', async (release) => {
  const recorded = deserialize(gunzipSync(readFileSync(new URL(`merge-${release}.v8.gz`, import.meta.url))))
  const story = new Story('saved state', abroad)
  // That checker has not seen the entries before the recorded state.
  story.sim.applied = () => {}
  const browser = Object.assign(story.sim.createBrowser(), structuredClone(recorded))
  browser.joinOptions = { ...goingOn, create: false }
  const tab = story.sim.openTab(browser)
  const saved = { title: 'Concert', 'ticket/2': 'in' }

  expect(await storeOf(story, tab, 'local')).toEqual(saved)
  await ready(story, tab)
  expect([await storeOf(story, tab), listOf(tab)]).toEqual([saved, []])
  expect(await story.settle(tab.page.room.counter('orders').add(1))).toBe(8)
})
