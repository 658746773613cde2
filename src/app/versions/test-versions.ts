/** People who use "Earlier versions" in the bar, on the windows of `test-window.ts`. */
import { createRequire } from 'node:module'
import { vi } from 'vitest'
import { keepVersions } from '../../versions/index.js'
import type { OpenRoomOptions } from '../index.js'
import type { planVisits, TestWindow } from '../test-window.js'
// A page imports it in real time, and virtual time would run past that.
import './earlier-versions.js'

const { JSDOM } = createRequire(import.meta.url)('jsdom') as typeof import('jsdom')

export const options: OpenRoomOptions = { askName: true, versions: true }

/** A test file calls `planVisits` itself, since `vitest.config.ts` isolates the files that do. */
export function planVersions(visits: Awaited<ReturnType<typeof planVisits>>) {
  const { openAs, done, until } = visits

  /** Presses the button as soon as it is there. */
  async function choose({ texts, press }: TestWindow, label: string, index = 0): Promise<void> {
    await until(() => texts('button').includes(label))
    await press(label, { index })
  }

  /** Opens the list, and presses a button in the row of the version "Good". */
  async function chooseAtGood(tab: TestWindow, label: 'Look' | 'Restore'): Promise<void> {
    await tab.press('Menu')
    await choose(tab, 'Earlier versions')
    const indexOfGood = (): number => tab.texts('.panel li').findIndex((row) => row.includes('Good'))
    await until(() => indexOfGood() >= 0)
    await choose(tab, label, indexOfGood())
  }

  /** Ann's room has the version "Good", in which the day is Monday. Now it is Friday. */
  async function makeMistake(prepare?: (ann: Awaited<ReturnType<typeof openAs>>) => Promise<unknown>) {
    const ann = await openAs('Ann', 'ann', '/', options)
    await done(ann.room.store.set('day', 'Monday'))
    await prepare?.(ann)
    await ann.shows('Saved')
    const id = await done(keepVersions(ann.room).save('Good'))
    await done(ann.room.store.set('day', 'Friday'))
    return { ...ann, id }
  }

  /** Gives the globals a `window`, and presses "Look". Resolves with the `sessionStorage` of the tab that has opened. */
  async function pressLook(
    tab: TestWindow,
    { opensTabs = true, isWebView = false } = {},
  ): Promise<Storage | undefined> {
    let copy: Storage | undefined
    function open(): object {
      copy = copyOf(tab.sessionStorage)
      return {}
    }
    vi.stubGlobal('window', {
      open: opensTabs ? open : () => (isWebView ? window : null),
      close: vi.fn(),
      closed: false,
    })
    await chooseAtGood(tab, 'Look')
    return copy
  }

  return { ...visits, choose, chooseAtGood, makeMistake, pressLook }
}

function copyOf(storage: Storage): Storage {
  const copy = new JSDOM('', { url: 'https://app.test' }).window.sessionStorage
  for (const [key, text] of Object.entries(storage)) copy.setItem(key, text)
  return copy
}
