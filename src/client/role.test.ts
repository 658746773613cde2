import { afterEach, beforeEach, expect, it } from 'vitest'
import type { Room } from '../index.js'
import type { TestNetwork } from '../testing/index.js'
import { createRepeatingNetwork } from '../testing/test-repeating.js'

let network: TestNetwork
beforeEach(() => {
  network = createRepeatingNetwork()
})
afterEach(() => network.close())

const roleOf = (room: Room): string | undefined => room.members.current.find(({ self }) => self)?.role

it('[M4] gives up a vote and takes it again, for all handles of the page', async () => {
  const page = network.page()
  const one = await page.join('r')
  const other = await page.join('r')
  const player = await network.page().join('r')
  await network.settle()
  expect(await one.setRole('learner')).toBe('learner')
  expect([roleOf(other), other.leader]).toEqual(['learner', player.peerId])

  await one.leave()
  await expect(page.join('r', { role: 'voter' })).rejects.toMatchObject({ code: 'options-mismatch', option: 'role' })
  const later = [await page.join('r', { role: 'learner' }), await page.join('r', { debug: () => {} })]
  await network.settle()
  expect(later.map(roleOf)).toEqual(['learner', 'learner'])
  expect(await other.setRole('voter')).toBe('voter')
  expect(later.map(roleOf)).toEqual(['voter', 'voter'])
})

it.each(['voter', 'learner'] as const)(
  'a join as %s takes over the lingering peer, with its own role',
  async (role) => {
    await network.page().join('r', { storage: 'memory' })
    const page = network.page()
    const first = await page.join('r', { storage: 'memory', linger: 60_000 })
    await first.setRole('learner')
    await first.leave()
    const second = await page.join('r', { storage: 'memory', role })
    await network.settle()
    expect([second.peerId, roleOf(second)]).toEqual([first.peerId, role])
  },
)

it('refuses a vote to a peer in memory in a room on disk, and keeps its choice', async () => {
  await network.page().join('r')
  const page = network.page()
  const options = { storage: 'memory', role: 'learner' } as const
  const room = await page.join('r', options)
  await expect(room.setRole('voter')).rejects.toMatchObject({
    name: 'OptionsMismatchError',
    option: 'storage',
    message: expect.stringContaining('cannot vote'),
  })
  expect(roleOf(await page.join('r', options))).toBe('learner')
  expect(await room.setRole('learner')).toBe('learner')
})

it('gives a vote to a peer in memory in a room that was founded in memory', async () => {
  await network.page().join('r', { storage: 'memory' })
  const room = await network.page().join('r', { storage: 'memory', role: 'learner' })
  expect(await room.setRole('voter')).toBe('voter')
})

it.each([undefined, null, 'Voter', 1, Symbol('voter'), Object.create(null)])(
  'refuses wrong value %#',
  async (value) => {
    const room = await network.page().join('r')
    const refused = room.setRole(value)
    await expect(refused).rejects.toBeInstanceOf(TypeError)
    await expect(refused).rejects.toThrow(/^role: expected 'voter' or 'learner', got /)
  },
)

it('rejects when its handle is left meanwhile, and changes nothing after that', async () => {
  await network.page().join('r')
  const page = network.page()
  const [left, staying] = [await page.join('r'), await page.join('r')]
  const waiting = expect(left.setRole('learner')).rejects.toMatchObject({ name: 'RoomLeftError' })
  await left.leave()
  await waiting
  await expect(left.setRole('voter')).rejects.toMatchObject({ name: 'RoomLeftError' })
  await network.settle()
  expect(roleOf(staying)).toBe('learner')
})
