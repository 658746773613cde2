import type { Intent } from '../../src/index.js'
import { expect, type Meeting, type Tab, test, unless, until } from './kit.js'

declare global {
  interface Window {
    intent: Intent
  }
}

function declare({ page }: Tab, state: unknown): Promise<void> {
  return page.evaluate((state) => window.kit.room.presence.declare(state as string), state)
}

/** What that tab sees, by the place of each tab in the list. */
async function seenBy({ page }: Tab, tabs: readonly Tab[]): Promise<unknown[]> {
  const states = await page.evaluate(() => [...window.kit.room.presence.current])
  return tabs.map(({ peerId }) => new Map(states).get(peerId) ?? null)
}

async function allSee(viewers: readonly Tab[], tabs: readonly Tab[], states: readonly unknown[]): Promise<void> {
  for (const viewer of viewers)
    await until(`${JSON.stringify(states)} is seen`, async () => {
      return JSON.stringify(await seenBy(viewer, tabs)) === JSON.stringify(states)
    })
}

/** Gives what it conflicts with when it is announced. */
async function announce(tab: Tab, action: string): Promise<string[]> {
  await tab.page.evaluate(async (action) => {
    window.intent = await window.kit.room.intents.announce({ resource: 'paragraph', action, in: 100 })
  }, action)
  return conflictsOf(tab)
}

function conflictsOf({ page }: Tab): Promise<string[]> {
  return page.evaluate(() =>
    window.intent.conflicts.current.map((one) => ('action' in one ? one.action : `lock of ${one.clientId}`)),
  )
}

for (const meeting of ['one browser', 'three browsers'] satisfies Meeting[]) {
  test(
    `${meeting}: a cursor moves in the other tabs and is gone with its tab, and two intents are a conflict to both`,
    unless(meeting === 'three browsers'),
    async ({ meet }) => {
      const meadow = await meet(meeting)
      const tabs = [await meadow.open(), await meadow.open(), await meadow.open()]
      const [viewer, closed, crashed] = tabs as [Tab, Tab, Tab]
      for (const [i, tab] of tabs.entries()) await declare(tab, { x: i })
      await allSee(tabs, tabs, [{ x: 0 }, { x: 1 }, { x: 2 }])

      const last = await closed.page.evaluate(async () => {
        const { presence } = window.kit.room
        // A mouse is faster than what is sent.
        for (let x = 10; x < 40; x += 1) {
          presence.declare({ x })
          await new Promise((resolve) => setTimeout(resolve, 4))
        }
        return presence.current.get(window.kit.room.peerId)
      })
      expect(last).toEqual({ x: 39 })
      await allSee(tabs, tabs, [{ x: 0 }, { x: 39 }, { x: 2 }])

      const peers = [viewer, closed]
      const early = await Promise.all(peers.map((tab) => announce(tab, `by ${tab.peerId}`)))
      // Of two that announce at the same time one at least sees the other's at once.
      expect(early.flat()).not.toEqual([])
      for (const tab of peers) {
        const others = peers.filter((one) => one !== tab).map(({ peerId }) => `by ${peerId}`)
        await until('both see the conflict', async () => (await conflictsOf(tab)).join() === others.join())
      }
      await closed.acquire('paragraph')
      await until('a lock is one too', async () => (await conflictsOf(viewer)).length === 2)

      await closed.close()
      await allSee([viewer, crashed], tabs, [{ x: 0 }, null, { x: 2 }])
      await until('its lock is free', async () => (await conflictsOf(viewer)).length === 0)
      await crashed.crash()
      await allSee([viewer], tabs, [{ x: 0 }, null, null])
    },
  )
}
