import { expect, it } from 'vitest'
import { roomAddress } from '../../src/index.js'
import { newFragment, readLink, roomBehind } from './room-link.js'

const secret = '000102030405060708090a0b0c0d0e0fa1facc81'
const fragment = `#room=minutes&secret=${secret}`

it.each([
  ['', 'demo'],
  ['#minutes', 'minutes'],
  ['#caf%C3%A9%20+&=', 'café +&='],
  ['#room', 'room'],
  ['#room%3D7', 'room=7'],
  ['#%73ecret=7', 'secret=7'],
  ['#%', 'demo'],
])('"%s" is the open room %s', async (fragment, name) => {
  expect(await readLink(fragment)).toEqual({ name, secret: null })
})

it.each([
  fragment,
  `#secret=${secret}&room=minutes`,
  `${fragment}&from=mail`,
  `#${encodeURIComponent(fragment.slice(1))}`,
])('%s is a private room', async (fragment) => {
  expect(await readLink(fragment)).toEqual({ name: 'minutes', secret })
})

it.each(['.', ')', '?utm_source=mail'])('a link that is followed by %s opens its room', async (rest) => {
  for (const whole of [fragment, `#${encodeURIComponent(fragment.slice(1))}`]) {
    const link = await readLink(whole + rest)
    if ('fault' in link) throw new Error(`${whole + rest} is ${link.fault}`)
    expect(await roomBehind(link, 'board/')).toEqual(await roomBehind({ name: 'minutes', secret }, 'board/'))
  }
})

it('[K12] a link that is cut or mistyped anywhere after "room=" opens no room', async () => {
  for (let at = '#room='.length; at < fragment.length; at++) {
    const fault = at > fragment.lastIndexOf('=') + 1 ? 'wrong' : 'missing'
    expect(await readLink(fragment.slice(0, at))).toEqual({ fault })
  }
  for (let at = 1; at < fragment.length; at++) {
    const typo = fragment.slice(0, at) + (fragment[at] === '7' ? '8' : '7') + fragment.slice(at + 1)
    expect(await readLink(typo), typo).toHaveProperty('fault')
  }
})

it('each new link is another room, with a room of its own for each page', async () => {
  const addresses: string[] = []
  for (const fragment of [await newFragment(), await newFragment()]) {
    expect(fragment).toMatch(/^#room=[a-z]+-\d\d&secret=[0-9a-f]{40}$/)
    const link = await readLink(fragment)
    if ('fault' in link) throw new Error(`${fragment} is ${link.fault}`)
    expect(await roomBehind(link, '')).toEqual(link)
    for (const prefix of ['', 'splash/', 'board/']) {
      const { name, secret = '' } = await roomBehind(link, prefix)
      addresses.push(await roomAddress(name, secret))
    }
  }
  expect(new Set(addresses).size).toBe(6)
})

it.each([`#${secret}`, `#${secret.toUpperCase()}.`, `#/notes/${secret}`])(
  "%s has another app's secret, and names no room",
  async (fragment) => {
    expect(await readLink(fragment)).toEqual({ fault: 'foreign' })
  },
)
