import { expect, it } from 'vitest'
import { createSecret, roomAddress } from '../../src/index.js'
import { appName, inviteTo, nameIn, privateRoomIn } from './room-link.js'

const secret = '000102030405060708090a0b0c0d0e0fa1facc81'
const fragment = `#room=minutes&secret=${secret}`

it('a name leads each browser to the same room, and another name to another', async () => {
  const [first, again, other] = await Promise.all([inviteTo('minutes'), inviteTo('minutes'), inviteTo('trip')])
  expect([nameIn('#minutes'), again === first, other === first]).toEqual(['minutes', true, false])
  expect(await roomAddress(appName, first.replace('#invite=', ''))).toMatch(/^[\da-f]{32}$/)
})

it.each([fragment, `#secret=${secret}&room=minutes`, `#${encodeURIComponent(fragment.slice(1))}`])(
  '%s is a private room',
  (fragment) => expect(privateRoomIn(fragment)).toEqual({ name: 'minutes', secret }),
)

it('[K12] a private link that is cut anywhere after its first word never becomes a room that a name opens', async () => {
  const invite = `#invite=${await createSecret(appName)}`
  for (let at = '#invite'.length; at <= invite.length; at++) expect(nameIn(invite.slice(0, at))).toBeNull()
  for (let at = '#room='.length; at < fragment.length; at++) {
    const cut = fragment.slice(0, at)
    const { name, secret } = privateRoomIn(cut) ?? expect.fail(cut)
    expect(nameIn(cut)).toBeNull()
    await expect(roomAddress(name, secret)).rejects.toThrow('not a secret of this room')
  }
  expect(['', '#new', `#${secret}`].map(nameIn)).toEqual([null, null, null])
})
