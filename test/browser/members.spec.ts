import { expect, test } from './kit.js'

test('a founder and a joiner find themselves among the members when join resolves', async ({ meet }) => {
  const meadow = await meet('one browser')
  const ownOfEach = []
  for (const { page } of await meadow.openAll(2)) {
    const own = await page.evaluate(async () => {
      const room = await window.kit.comity.join('own member', { state: 'red' })
      return room.members.current.find(({ self }) => self)
    })
    ownOfEach.push(own)
  }
  const browserId = await meadow.tabs[0]?.page.evaluate(() => window.kit.room.user)
  const complete = { browserId, user: browserId, state: 'red', connected: true }
  expect(ownOfEach).toMatchObject([complete, complete])
})
