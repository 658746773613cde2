import { expect, it } from 'vitest'
import { inviteLink, observeInviteLink } from '../index.js'
import { planVisits } from '../test-window.js'
import { allRooms, type KnownRoom, remember } from './known-rooms.js'
import { withPasses } from './passes.js'

it('follows the pass of this tab and of another, and the route, until the room is left', async () => {
  const { open, done } = await planVisits()
  const ann = await open('ann')
  const [first, known, seen] = [inviteLink(ann.room), allRooms()[0] as KnownRoom, [] as string[]]
  const [own, other] = ['a'.repeat(32), 'b'.repeat(32)]
  expect(observeInviteLink(ann.room)).toBe(observeInviteLink(ann.room))
  observeInviteLink(ann.room).subscribe((link) => seen.push(link))
  await Promise.resolve()

  remember('trip', withPasses(known, own))
  ann.localStorage.setItem(`trip/${known.secret}`, JSON.stringify(withPasses(known, other)))
  ann.dispatch(new Event('storage'))
  ann.setAnchor('/plan')
  await done(ann.room.leave())
  remember('trip', known)
  expect(seen).toEqual([first, `${first}-${own}`, `${first}-${other}`, `${first.replace('#', '#/plan?')}-${other}`])
})

it("keeps the last link when the address loses the app's own secret, and throws without a first one", async () => {
  const { open, secret } = await planVisits()
  const ann = await open('ann', '/trips', { secret })
  expect(() => observeInviteLink(ann.room)).toThrow(/^room: .*secret/)
  ann.setAnchor(`key=${secret}`)
  const link = observeInviteLink(ann.room)
  ann.setAnchor('')
  expect(link.current).toBe(`https://app.test/trips#key=${secret}`)
})
