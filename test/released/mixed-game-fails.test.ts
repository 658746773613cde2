/** Releases 0.5.0 and 0.6.0 have different dice after a refused draw. The random game has to find what that does. */
import { expect, it } from 'vitest'
import { isInHistory } from './builds.js'
import { playMixedGame } from './mixed-game.js'
import { loadPeerCode } from './mixed-room.js'

it.runIf(isInHistory('0.5.0'))('a game of 0.5.0 beside 0.6.0 fails, and its seed repeats it', async () => {
  const [older, newer] = [await loadPeerCode('0.5.0'), await loadPeerCode('0.6.0')]
  const play = (seed: number) => playMixedGame(seed, { older, newer, mayTell: true, hasMoments: false, dice: 'open' })
  for (let seed = 1; seed <= 10; seed++) {
    const result = await play(seed)
    if (/^(lost-action|changed-result|refusal-undone)/.test(result.violation ?? '')) {
      expect(await play(seed)).toEqual(result)
      return
    }
  }
  expect.fail('no game has lost or changed an action')
})
