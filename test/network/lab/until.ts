import { setTimeout as sleep } from 'node:timers/promises'

/** The pause between two looks, ms: short beside a lab's times, long beside the cost of asking a page. */
const pollInterval = 100

/** Whether the condition came true within `limitMs`. */
export async function until(condition: () => boolean | Promise<boolean>, limitMs: number): Promise<boolean> {
  for (const end = Date.now() + limitMs; Date.now() < end; await sleep(pollInterval)) if (await condition()) return true
  return false
}
