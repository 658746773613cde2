/** A reducer with dice for a tab of `room.html`, which has joined its room. */
import { type Replicated, replicate } from '../../../src/reducer/index.js'

declare global {
  interface Window {
    game: Replicated<number[], 'roll'>
    /** The reasons that `onError` got. */
    faults: unknown[]
  }
}

window.faults = []
window.game = replicate<number[], 'roll'>(window.kit.room, 'dice', {
  initial: [],
  reduce: (rolls, _, { random }) => [...rolls, random()],
  onError: (error) => window.faults.push('reason' in error && error.reason),
})
