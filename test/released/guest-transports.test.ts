/** Guests and members of release 0.6.0 meet today's over a transport. */
import { beforeAll, describe, expect, it } from 'vitest'
import { importRelease } from '../../bench/release.js'
import { createHall, today } from '../../src/guests/test-hall.js'
import { Bus } from '../../src/signaling/transport/test-bus.js'
import { isDue, isInHistory } from './builds.js'

describe.runIf(isDue('0.6.0') && isInHistory('0.6.0'))('[U5] beside release 0.6.0', () => {
  let old: typeof today
  beforeAll(async () => {
    const files = ['member/door', 'places/ways', 'guest/visit'].map((name) => `src/guests/${name}.ts`)
    old = await importRelease('0.6.0', files)
  }, 120_000)

  it.each([true, false])('early and late guests of both find each member (public: %s)', async (isPublic) => {
    const bus = Object.assign(new Bus({ random: () => hall.random() }), { isPublic })
    const hall: ReturnType<typeof createHall> = createHall(() => bus)
    let guests = 0
    for (const code of [old, today, old]) {
      const member = hall.member({ code })
      await hall.pass(3_000)
      hall.guest({ code: old })
      await hall.pass(3_000)
      hall.guest()
      await hall.pass(7_000)
      guests += 2

      expect(member.links.size).toBe(guests)
      member.close()
      await hall.pass(30_000)
    }
  })
})
