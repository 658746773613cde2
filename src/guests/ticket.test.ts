import { createHash } from 'node:crypto'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { outcomeOf } from '../../test/damage.js'
import { IncompatiblePeerError } from '../client/errors.js'
import { TicketError } from './errors.js'
import { keyBytes } from './noise.js'
import { readTicket, secretBytes, ticketIdOf, writeTicket } from './ticket.js'

const bytes = (length: number) => fc.uint8Array({ minLength: length, maxLength: length })
const parts = fc.record({ publicKey: bytes(keyBytes), secret: bytes(secretBytes) }, { noNullPrototype: true })
const ticket = parts.map(writeTicket)

function reasonOf(text: string): unknown {
  const outcome = outcomeOf(() => readTicket(text))
  if ('value' in outcome) return 'read'
  return outcome.error instanceof TicketError ? outcome.error.reason : outcome.error
}

it('[U2] reads what it has written, in any case, with outer space, and with appended text', async () => {
  const space = fc.string({ unit: fc.constantFrom(' ', '\t', '\r', '\n', '\u00a0'), maxLength: 3 })
  const appended = fc.tuple(fc.constantFrom(...'.,)>&?#%/ \n…'), fc.string()).map((both) => both.join(''))
  const cases = fc.array(fc.boolean(), { minLength: 90, maxLength: 90 })
  await fc.assert(
    fc.property(parts, cases, space, fc.oneof(space, appended), (parts, isUpper, before, after) => {
      const text = writeTicket(parts)
      const mixed = Array.from(text, (letter, i) => (isUpper[i] ? letter.toUpperCase() : letter)).join('')

      expect(text).toMatch(/^guest1[a-z2-7]{84}$/)
      expect(readTicket(text)).toEqual(parts)
      expect(readTicket(before + mixed + after)).toEqual(parts)
    }),
  )
})

it('[U2] a ticket that is cut, or has one letter changed, dropped or added, is damaged', async () => {
  // A digit right after `guest` looks like the number of a later release.
  const withDigitFirst = writeTicket({ publicKey: new Uint8Array(32).fill(255), secret: new Uint8Array(16) })
  await fc.assert(
    fc.property(ticket, fc.constantFrom(...'abcdefghijklmnopqrstuvwxyz0123456789'), (text, letter) => {
      const wrong = [...text].flatMap((_, at) => {
        const [head, tail] = [text.slice(0, at), text.slice(at + 1)]
        return [head, tail, head + tail, head + letter + tail, `${head}é${tail}`, head + text[at] + letter + tail]
      })

      expect(wrong.filter((one) => one !== text && reasonOf(one) !== 'damaged')).toEqual([])
    }),
    { numRuns: 6, examples: [[withDigitFirst, '6']] },
  )
})

it("[U2] a ticket's id is a hash, so the store does not have its secret", async () => {
  await fc.assert(
    fc.property(parts, ({ publicKey, secret }) => {
      const hash = createHash('sha256').update('comity guest ticket 1').update(publicKey).update(secret)

      expect(ticketIdOf({ publicKey, secret })).toBe(hash.digest('hex').slice(0, 32))
    }),
  )
})

it('[U2] any other text gets a typed error', async () => {
  const rest = fc.oneof(
    fc.string({ unit: fc.nat(0xffff).map((code) => String.fromCharCode(code)) }),
    fc.string({ unit: fc.constantFrom(...'abfz0127'), maxLength: 120, size: 'max' }),
  )
  await fc.assert(
    fc.property(fc.constantFrom('', 'guest', 'guest1', 'guest2'), rest, (head, rest) => {
      const reason = reasonOf(head + rest)

      if (!(reason instanceof IncompatiblePeerError)) expect(['damaged', 'secret']).toContain(reason)
    }),
  )
  expect(reasonOf('0123456789'.repeat(4))).toBe('secret')
  expect(reasonOf(`guest2${'a'.repeat(84)}`)).toBeInstanceOf(IncompatiblePeerError)
  expect(reasonOf(`guest1${'a'.repeat(100_000)}`)).toBe('damaged')
  for (const given of [undefined, null, 7, {}]) expect(() => readTicket(given)).toThrow(TypeError)
})

it.each([
  '#TICKET',
  'https://example.org/guest1/cards.html?table=2#TICKET',
  'https://example.org/#/play?ticket=TICKET&name=eve',
  'Come and play: <https://example.org/#TICKET>.',
  'https://mail.example.org/?url=https%3A%2F%2Fexample.org%2F%23TICKET&from=ann',
])('[U2] finds the ticket in %s, or names what stands in its place', (link) => {
  const given = { publicKey: new Uint8Array(keyBytes).fill(7), secret: new Uint8Array(secretBytes) }
  const linkWith = (text: string): string => link.replace('TICKET', text)

  expect(readTicket(linkWith(writeTicket(given)))).toEqual(given)
  expect(reasonOf(linkWith(writeTicket(given).slice(0, -1)))).toBe('damaged')
  expect(reasonOf(linkWith('0123456789'.repeat(4)))).toBe('secret')
  expect(reasonOf(linkWith(`guest2${'a'.repeat(84)}`))).toBeInstanceOf(IncompatiblePeerError)
})
