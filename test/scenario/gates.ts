/** Three gates of a venue, each in a browser of its own, that walk out of range and come back. */
import type { SimBrowser } from '../../src/simulation/doubles/browser.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { abroad, allInOne, ready, visit } from './apart.js'
import { Story } from './story.js'

export const goingOn = { partition: 'continue', continueAfter: 2_000, merge: 'keys' } as const

export interface Gates {
  readonly story: Story
  readonly gates: readonly [SimTab, SimTab, SimTab]
  /** Takes a gate out of the others' range. */
  part(gate: SimTab): void
  /** Brings these gates, or all, into range of each other. */
  connect(some?: readonly SimTab[]): void
  /** Connects all, and waits until they are ready in one history. */
  meet(): Promise<void>
}

/** Only the first gate may found the room. */
export async function openGates(seed: string, options: SimBrowser['joinOptions'] = goingOn): Promise<Gates> {
  const story = new Story(seed, abroad)
  const open = (create: boolean): Promise<SimTab> => ready(story, visit(story, { ...options, create }))
  const gates = [await open(true), await open(false), await open(false)] as const
  await story.until(
    () => gates.every((gate) => story.hostOf(gate).host.status.configuration.voters.length === 3),
    30_000,
  )
  const { ether } = story.sim
  const connect = (some: readonly SimTab[] = gates): void => {
    for (const one of some) for (const other of some) ether.reconcile(one.browser.id, other.browser.id)
  }
  const part = (gate: SimTab): void => {
    for (const other of gates) if (other !== gate) ether.estrange(gate.browser.id, other.browser.id)
  }
  const meet = (): Promise<void> => {
    connect()
    return allInOne(story, gates)
  }
  return { story, gates, part, connect, meet }
}

/** The gate's unmerged writes, as `key reason`. */
export function listOf({ page }: SimTab): string[] {
  return page.room.unmerged.current.map(({ key, reason }) => `${key} ${reason}`)
}
