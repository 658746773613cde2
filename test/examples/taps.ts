/** Taps on an example's page in jsdom. The page's own timers are fake, so a test decides how long after a change a tap comes. */
import { act, cleanup, screen } from '@testing-library/react'
import type { TestNetwork } from 'comity/testing'
import { onTestFinished, vi } from 'vitest'
import { createRepeatingNetwork } from '../../src/testing/test-repeating.js'

/** A second person's tap, or the second half of a slow double tap, comes this long after the first one, ms. */
const lateBy = 400
/** A person needs at least this long to read a new screen, ms. */
const readsFor = 1_000

export interface Taps {
  readonly network: TestNetwork
  /** From now on the page's `setTimeout` moves only with the taps. */
  stopTime(): void
  /** Reads the screen, and presses the button with this text or label. Resolves when the room is at rest. */
  press(name: string): Promise<void>
  /** Lets the room come to rest, and taps each of these elements 0.4 s after the screen has changed. */
  tapLate(selector: string): Promise<void>
}

declare const jsdom: { window: Window }

/** The network and the page end with the test. */
export function planTaps(): Taps {
  const network = createRepeatingNetwork()
  // From Node 25 on, Node's own localStorage hides that of jsdom.
  vi.stubGlobal('localStorage', jsdom.window.localStorage)
  localStorage.clear()
  onTestFinished(async () => {
    vi.useRealTimers()
    cleanup()
    vi.restoreAllMocks()
    await network.close()
  })
  const settle = (): Promise<void> => act(() => network.settle())
  return {
    network,
    stopTime: () => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] }),
    async press(name) {
      await settle()
      act(() => vi.advanceTimersByTime(readsFor))
      act(() => screen.getByRole('button', { name }).click())
      await settle()
    },
    async tapLate(selector) {
      await settle()
      act(() => vi.advanceTimersByTime(lateBy))
      const shown = [...document.querySelectorAll<HTMLElement>(selector)].filter((one) => !one.closest('[hidden]'))
      if (shown.length === 0) throw new Error(`the page shows no ${selector}`)
      for (const element of shown) act(() => element.click())
      await settle()
    },
  }
}
