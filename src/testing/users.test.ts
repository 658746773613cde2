import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { OptionsMismatchError } from '../index.js'
import { createNetwork, type TestNetwork } from './index.js'

let network: TestNetwork
beforeEach(() => {
  network = createNetwork()
})
afterEach(() => network.close())

describe('room.user', () => {
  it("is the option of join, or else the browser's id", async () => {
    const named = await network.page().join('r', { user: 'ada' })
    const plain = await network.page().join('r')
    await network.settle()
    expect(named.user).toBe('ada')
    expect(plain.user).toBe(plain.members.current.find(({ self }) => self)?.browserId)
  })

  it('is one for all handles of a page, and changes with a join after the last has left', async () => {
    const page = network.page()
    const first = await page.join('r', { user: 'ada' })
    const second = await page.join('r')
    expect(second.user).toBe('ada')
    await expect(page.join('r', { user: 'bob' })).rejects.toThrow(OptionsMismatchError)
    await Promise.all([first.leave(), second.leave()])
    expect((await page.join('r', { user: 'bob' })).user).toBe('bob')
  })

  it.each([
    [7, 'options.user: expected a string, got number'],
    [null, 'options.user: expected a string, got null'],
    ['', 'options.user: expected 1 to 128 code units, got 0'],
    ['x'.repeat(129), 'options.user: expected 1 to 128 code units, got 129'],
    ['\ud800', 'options.user: expected well-formed Unicode'],
  ])('refuses %j', async (user, message) => {
    await expect(network.page().join('r', { user: user as string })).rejects.toThrow(message)
  })
})
