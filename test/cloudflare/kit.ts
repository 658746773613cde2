import { expect, onTestFailed, onTestFinished } from 'vitest'
import { Workerd, type WorkerdOptions } from './workerd.js'

/** A workerd that ends with the test. */
export function startWorkerd(options?: WorkerdOptions): Promise<Workerd> {
  const workerd = new Workerd(options)
  onTestFinished(() => workerd.kill())
  onTestFailed(() => console.log(workerd.log))
  return workerd.start()
}

/** Waits two minutes at most. */
export async function expectNoTimer(workerd: Workerd): Promise<void> {
  await expect.poll(async () => (await workerd.counts()).timers, { timeout: 120_000, interval: 500 }).toBe(0)
}
