import { expect, it } from 'vitest'
import { createSecret } from '../../index.js'
import { secretInText } from './links.js'

const secret = await createSecret('trip')
const link = `https://app.test/#invite=${secret}`
const broken = (at: number, by: string) => link.slice(0, at) + by + link.slice(at)

it.each([
  ['other words', `Round #3 is at ${link}. See you`],
  ['a link of roomsOf', `<https://app.test/#/board/${secret}>`],
  ["a mail filter's link", `https://filter.test/?url=${encodeURIComponent(link)}&data=05%7C${'ab12'.repeat(12)}%7C0`],
  ['a link in a link in a link', encodeURIComponent(encodeURIComponent(link))],
  ['a quoted line break', broken(40, '\r\n> ')],
  ['a soft line break', broken(40, '=\n').replace('invite=', 'invite=3D')],
  ['an encoded line break', broken(50, '%0D%0A%20')],
  ['an invisible mark', broken(45, '\u200b')],
  ['capitals', link.toUpperCase()],
  ["another app's link first", `https://other.test/#invite=${await createSecret('other')} ${link}`],
])('finds the secret in a text with %s', async (_, text) => {
  expect(await secretInText('trip', text)).toBe(secret)
})

it('finds none in a link that was cut off, and gives up on endless digits', async () => {
  for (const text of ['', link.slice(0, -1), `${'0'.repeat(1_000_000)} ${link}`])
    expect(await secretInText('trip', text)).toBeUndefined()
})
