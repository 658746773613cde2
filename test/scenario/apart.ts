/** Helpers for scenarios in which a room splits into several histories that meet again (N2, N3). */
import type { RoomReset } from '../../src/client/room.js'
import type { SimBrowser } from '../../src/simulation/doubles/browser.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { type Story, withLease } from './story.js'

export const lease = 5_000
export const abroad = { ...withLease(lease), registrar: true }
export const accepted = { acceptDataLoss: true } as const

/** The `reset` events of the tab's page. The list grows as they arrive. */
export function resetsOf(tab: SimTab): RoomReset[] {
  const heard: RoomReset[] = []
  tab.page.room.addEventListener('reset', (event) => heard.push((event as CustomEvent<RoomReset>).detail))
  return heard
}

export function lineageOf(tab: SimTab) {
  return tab.page.worker?.record?.host.lineage ?? null
}

/** The different histories of these tabs. */
export function lineagesOf(tabs: readonly SimTab[]): Set<string> {
  return new Set(tabs.map((tab) => JSON.stringify(lineageOf(tab))))
}

export async function allInOne(story: Story, tabs: readonly SimTab[]): Promise<void> {
  const isOne = () => lineagesOf(tabs).size === 1 && tabs.every((tab) => tab.page.room.status === 'ready')
  await story.until(isOne, 60_000, 'one history, with all tabs ready in it')
}

export async function set(story: Story, tab: SimTab, key: string, value: string): Promise<void> {
  await story.settle(tab.page.room.store.set(key, value), 20_000)
}

export async function get(story: Story, tab: SimTab, key: string): Promise<unknown> {
  return (await story.settle(tab.page.room.store.get(key), 20_000))?.value
}

export async function ready(story: Story, tab: SimTab, within = 30_000): Promise<SimTab> {
  await story.settle(tab.page.room.ready, within)
  return tab
}

/** Opens the room in a new browser, or in that of an earlier tab. */
export function visit(story: Story, options: SimBrowser['joinOptions'] = {}, before?: SimTab): SimTab {
  const browser = before?.browser ?? story.sim.createBrowser()
  browser.joinOptions = options
  return story.sim.openTab(browser)
}

/** The tabs close one after the other, and the signaling server forgets the room. */
export async function night(story: Story, ...tabs: readonly SimTab[]): Promise<void> {
  for (const tab of tabs) {
    tab.close()
    await story.pass(1_000)
  }
  await story.pass(60_000)
  story.sim.registrar?.forget()
}

export async function storeOf(story: Story, tab: SimTab, consistency: 'linearizable' | 'local' = 'linearizable') {
  const entries = await story.settle(tab.page.room.store.entries('', { consistency }))
  return Object.fromEntries(entries.map(({ key, value }) => [key, value]))
}
