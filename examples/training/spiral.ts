/** The task of this example, the same in tabs and in Node: a small network learns a spiral. */
import { descend, initialWeights, lossOf, spiral } from '../models/network.js'
import type { Training } from './training.js'

const data = spiral(600, 1)
export const heldOut: ReturnType<typeof spiral> = spiral(200, 2)

/** `say` gets a line when this worker's part changes. `pause` is awaited before each epoch. */
export function spiralTraining(
  me: string,
  say: (text: string) => Promise<unknown>,
  pause: () => Promise<void>,
): Training {
  let lastPart = ''
  return {
    epochs: 24,
    initial: initialWeights(16),
    loss: (weights) => lossOf(weights, heldOut),
    async fit(weights, index, count) {
      const partition = data.filter((_, i) => i % count === index)
      const part = `${me} trains on part ${index + 1} of ${count}: ${partition.length} points`
      if (part !== lastPart) await say(part)
      lastPart = part
      await pause()
      return descend(weights, partition, 0.08)
    },
  }
}
