import { expect, it, onTestFinished } from 'vitest'
import { importRelease } from '../../bench/release.js'
import { startOffice } from '../../src/keeper/test-serving.js'
import { guestPlatformWith } from '../../src/node/platform.js'
import { isDue, isInHistory } from './builds.js'
import type { GuestsCode } from './guests-code.js'

it.runIf(isDue('0.6.0') && isInHistory('0.6.0'))(
  '[W2] a keeper serves a guest of release 0.6.0',
  { timeout: 120_000 },
  async () => {
    const old: Pick<GuestsCode, 'visitOn'> = await importRelease('0.6.0', ['src/guests/guest/visit.ts'])
    const office = await startOffice()
    const { ticket } = await office.found('board')

    const table = await old.visitOn(guestPlatformWith(null), ticket, { signaling: office.server.url })
    onTestFinished(() => table.leave())
    await table.observe('title').loaded

    expect(table.observe('title').current).toBe('board')
  },
)
