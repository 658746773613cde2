/** A release's record of merges (`record-merge.ts`, `record-merge-flags.ts`), in today's code. */
import { readFileSync } from 'node:fs'
import { deserialize } from 'node:v8'
import { gunzipSync } from 'node:zlib'
import { describe, expect, it } from 'vitest'
import { abroad, night, ready, storeOf, visit } from '../scenario/apart.js'
import { goingOn, listOf } from '../scenario/gates.js'
import { Story } from '../scenario/story.js'

const read = (name: string) =>
  structuredClone(deserialize(gunzipSync(readFileSync(new URL(`${name}.v8.gz`, import.meta.url)))))

it.each(['0.9.0'])('[N3] a page shows the state that %s has saved, and goes on from it', async (release) => {
  const recorded = read(`merge-${release}`)
  const story = new Story('saved state', abroad)
  // That checker has not seen the entries before the recorded state.
  story.sim.applied = () => {}
  const browser = Object.assign(story.sim.createBrowser(), recorded)
  browser.joinOptions = { ...goingOn, create: false }
  const tab = story.sim.openTab(browser)
  const saved = { title: 'Concert', 'ticket/2': 'in' }

  expect(await storeOf(story, tab, 'local')).toEqual(saved)
  await ready(story, tab)
  expect([await storeOf(story, tab), listOf(tab)]).toEqual([saved, []])
  expect(await story.settle(tab.page.room.counter('orders').add(1))).toBe(8)
})

describe('in the record of merges of 0.10.0', () => {
  const { large, newcomer, caughtUp } = read('merge-flags-0.10.0')

  it('[N4] an ended store brings its keys into the room', async () => {
    const story = new Story('large store', abroad)
    const member = await ready(story, visit(story, {}))
    const browser = story.sim.createBrowser()
    browser.merges = large
    browser.joinOptions = { create: false }
    await ready(story, story.sim.openTab(browser))
    await story.until(() => browser.merges?.ended.length === 0)
    expect(await storeOf(story, member)).toEqual({ title: 'Concert', 'ticket/2': 'in' })
  })

  it.each([
    ["a newcomer's variables wait for a member", newcomer, false],
    ['the variables of a browser that has caught up load alone', caughtUp, true],
  ])('%s', async (_title, merges, loadsAlone) => {
    const story = new Story('newcomer', abroad)
    const options = { until: 'local', onWaiting() {} } as const
    const member = await ready(story, visit(story, options))
    const first = await ready(story, visit(story, { ...options, create: false }))
    await story.settle(first.page.room.variable('name').set('Ben'))
    await night(story, member, first)
    first.browser.merges = merges
    const { loaded } = visit(story, options, first).page.room.variables('', { until: 'synced' })
    const load = story.watch(loaded)
    await story.pass(3_000)
    expect(load.at !== null).toBe(loadsAlone)
    member.reload()
    await story.settle(loaded, 60_000)
  })
})
