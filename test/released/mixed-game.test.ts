/**
 * Random games of a release's pages beside today's. This prints each event of one game:
 * `COMITY_TRACE=1 COMITY_TEST=all npx vitest run test/released/mixed-game.test.ts -t 'game 7$'`.
 */
import process from 'node:process'
import { beforeAll, describe, expect, it } from 'vitest'
import { isThorough } from '../thorough.js'
import { isInHistory, previousRelease } from './builds.js'
import { playMixedGame } from './mixed-game.js'
import { loadPeerCode, type PeerCode, today } from './mixed-room.js'

const print = process.env['COMITY_TRACE'] ? console.log : null

for (const release of [previousRelease])
  describe.runIf(isInHistory(release))(`pages of ${release} and of today`, () => {
    const seeds = Array.from({ length: isThorough ? 20 : 2 }, (_, i) => i + 1)
    let older: PeerCode
    beforeAll(async () => {
      older = await loadPeerCode(release)
    })

    it.each(seeds)('lose and change no action in game %i', async (seed) => {
      const dice = seed % 2 === 1 ? 'open' : 'secret'
      const result = await playMixedGame(seed, { older, newer: today, mayTell: false, hasMoments: true, dice }, print)
      expect(result.violation).toBeNull()
      expect(result.confirmed).toBeGreaterThan(20)
      expect(result.refusedDraws).toBeGreaterThan(0)
    })
  })
