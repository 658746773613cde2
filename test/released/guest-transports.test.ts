/** Over a transport a member of release 0.6.0 answers no call, and its guest makes none. Neither may cause an endless wait. */
import { beforeAll, describe, expect, it } from 'vitest'
import { importRelease } from '../../bench/release.js'
import { createHall, type today } from '../../src/guests/test-hall.js'
import { Bus } from '../../src/signaling/transport/test-bus.js'
import { isDue, isInHistory } from './builds.js'

describe.runIf(isDue('0.6.0') && isInHistory('0.6.0'))('[U5] beside release 0.6.0', () => {
  let old: typeof today
  beforeAll(async () => {
    const files = ['member/door', 'places/ways', 'guest/visit'].map((name) => `src/guests/${name}.ts`)
    old = await importRelease('0.6.0', files)
  }, 120_000)

  it.each([true, false])(
    'a guest fails at an old member, and not beside a newer one (public: %s)',
    async (isPublic) => {
      const bus = Object.assign(new Bus({ random: () => hall.random() }), { isPublic })
      const hall: ReturnType<typeof createHall> = createHall(() => bus)
      hall.member({ code: old })
      await hall.pass(3_000)
      const first = hall.guest()
      await hall.pass(60_000)
      expect(first.error).toMatchObject({ name: 'IncompatiblePeerError' })

      const member = hall.member()
      await hall.pass(3_000)
      const second = hall.guest()
      await hall.pass(60_000)
      expect([second.error, member.links.size]).toEqual([null, 1])
    },
  )

  it('an old guest gets the link that its refusal needs', async () => {
    const bus = new Bus({ random: () => hall.random() })
    const hall: ReturnType<typeof createHall> = createHall(() => bus)
    const member = hall.member()
    await hall.pass(3_000)
    hall.guest({ code: old })
    await hall.pass(10_000)
    expect(member.links.size).toBe(1)
  })
})
