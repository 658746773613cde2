/** A name that only looks like that of a room founds no second room. */
import { expect, it, onTestFinished, vi } from 'vitest'
import { createSecret } from '../client/secret.js'
import { mailbox } from '../mailbox/index.js'
import { planTrip } from '../mailbox/test-trip.js'

const decomposed = 'cafe\u0301'
const withMailbox = async (name: string) => ({
  secret: await createSecret(name),
  signaling: '/signal',
  mailbox: mailbox('/signal'),
})

it.each([
  [' minutes ', 'has outer spaces'],
  [decomposed, 'is not in Unicode NFC'],
])('join() refuses the name %j, with or without a mailbox, and stores nothing', async (name, fault) => {
  const { network, done } = await planTrip()
  const page = network.page('ann')
  const refusal = new TypeError(
    `room: ${JSON.stringify(name)} ${fault}, and no room of that name was found. Pass name.trim().normalize()`,
  )
  for (const options of [{}, {}, { create: false }, await withMailbox(name)])
    await expect(done(page.join(name, options))).rejects.toEqual(refusal)
})

it('a room that has such a name opens from the disk, from a member and from its mailbox', async () => {
  const { network, doubles, done, until } = await planTrip()
  const options = await withMailbox(decomposed)
  const note = async (browser: string) => {
    const page = network.page(browser)
    const room = await done(page.join(decomposed, options))
    const view = room.store.observe('note')
    await done(view.loaded)
    return { page, value: view.current?.value }
  }
  // An earlier release took any name.
  const normalize = vi.spyOn(String.prototype, 'normalize').mockImplementation(function (this: string) {
    return String(this)
  })
  onTestFinished(() => normalize.mockRestore())
  const founder = network.page('ann')
  const room = await done(founder.join(decomposed, options))
  normalize.mockRestore()
  await done(room.store.set('note', 'kept'))
  await until(() => room.status === 'ready')
  const ben = await note('ben')
  await network.advance(5_000)
  for (const page of [founder, ben.page]) page.close()
  await network.advance(15_000)
  const cat = await note('cat')
  doubles.setLine('ann', 'offline')
  expect([ben.value, cat.value, (await note('ann')).value]).toEqual(['kept', 'kept', 'kept'])
})
