import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { arrayHead, changed, cut, repeated } from '../../test/damage.js'
import { encodeValue } from '../shared/value.js'
import { cursorMax, editBytesMax, nameMax } from './limits.js'
import {
  candidateMax,
  candidatesMax,
  guestMessageMax,
  guestVersion,
  readAnswer,
  readGuestMessage,
  readHello,
  readMemberMessage,
  readSignal,
  writeMessage,
  writeSignal,
} from './messages.js'
import { answers, guestMessages, hello, memberMessages } from './test-messages.js'

type Message = Parameters<typeof writeMessage>[0]
const anyOf = (cases: Readonly<Record<string, fc.Arbitrary<Message>>>) => fc.oneof(...Object.values(cases))

describe.for([
  { kind: 'a hello', read: readHello, valid: anyOf({ hello }) },
  { kind: 'an answer', read: readAnswer, valid: anyOf(answers) },
  { kind: "a guest's message", read: readGuestMessage, valid: anyOf(guestMessages) },
  { kind: "a member's message", read: readMemberMessage, valid: anyOf(memberMessages) },
])('[U1] $kind', ({ read, valid }) => {
  const written = valid.map(writeMessage)

  it('is read as it was written, without fields that it does not have', async () => {
    await fc.assert(
      fc.property(valid, (message) => {
        expect(read(writeMessage(message))).toStrictEqual(message)
        expect(read(encodeValue({ ...message, guest: { role: 'author' } }))).toStrictEqual(message)
      }),
    )
  })

  it('is refused if it is cut, or lacks a field', async () => {
    await fc.assert(fc.property(cut(written), (bytes) => read(bytes) === undefined))
    await fc.assert(
      fc.property(valid, (message) =>
        Object.keys(message).every((key) => read(encodeValue({ ...message, [key]: undefined })) === undefined),
      ),
    )
  })

  it('is refused or valid after any change, and nothing throws', async () => {
    const withOtherField = fc.tuple(valid, fc.nat(), fc.anything({ withMap: true })).map(([message, at, value]) => {
      const keys = Object.keys(message)
      return encodeValue({ ...message, [keys[at % keys.length] ?? '']: value })
    })
    await fc.assert(
      fc.property(fc.oneof(changed(written), withOtherField, fc.uint8Array()), (bytes) => {
        const message = read(bytes)
        if (typeof message === 'object') expect(read(writeMessage(message))).toStrictEqual(message)
      }),
      { numRuns: 400 },
    )
  })

  it('is refused if it is a long or a deep list', () => {
    expect(read(repeated(arrayHead(100_000), [0x80], 100_000))).toBeUndefined()
    expect(read(repeated([], [0x81], 100_000))).toBeUndefined()
  })
})

it('[U1] a member takes no message of a member, but for a candidate', async () => {
  const { candidate: _, ...others } = memberMessages
  await fc.assert(fc.property(anyOf({ ...others, ...answers, hello }), (one) => !readGuestMessage(writeMessage(one))))
})

it("[U13] a guest's message is read up to each limit, and fits into its link", () => {
  const name = '€'.repeat(nameMax)
  const atLimits = (more: number): Message[] => [
    { type: 'observe', name: name + 'a'.repeat(more) },
    { type: 'edit', name, update: new Uint8Array(editBytesMax + more) },
    { type: 'open', name, vector: new Uint8Array(editBytesMax + more) },
    { type: 'cursor', name, state: '€'.repeat(cursorMax + more) },
    { type: 'candidate', candidate: 'a'.repeat(candidateMax + more) },
  ]

  for (const bytes of atLimits(0).map(writeMessage)) {
    expect(readGuestMessage(bytes)).toBeDefined()
    expect(bytes.length).toBeLessThanOrEqual(guestMessageMax)
  }
  for (const message of atLimits(1)) expect(readGuestMessage(writeMessage(message))).toBeUndefined()
})

it('[U3] an offer has one data channel and a counted list of candidates', () => {
  const secret = new Uint8Array(16)
  const channel = 'v=0\r\nm=application 9 UDP/DTLS/SCTP webrtc-datachannel\r\n'
  const isRead = (sdp: string, candidates: string[] = []): boolean =>
    !!readHello(writeMessage({ version: guestVersion, ticket: secret, browser: secret, offer: { sdp, candidates } }))

  expect(isRead(channel, Array(candidatesMax).fill('a'))).toBe(true)
  expect(isRead(channel, Array(candidatesMax + 1).fill('a'))).toBe(false)
  expect(isRead(channel, ['a\r\nb'])).toBe(false)
  for (const more of [channel, 'm=audio 9\r\n', ' M=video 9\n', 'a=candidate:1\r\n', 'a'.repeat(2_048)])
    expect(isRead(channel + more)).toBe(false)
})

it('[U3] a hello of another version is known as such, with any other fields', async () => {
  const version = fc.nat().filter((number) => number !== guestVersion)
  const fields = fc.dictionary(fc.string(), fc.string())
  await fc.assert(
    fc.property(version, fields, (version, more) => readHello(encodeValue({ ...more, version })) === 'version'),
  )
})

it('[U5] a signal is read as it was written, and no text makes its parser throw', async () => {
  const type = fc.constantFrom('hello', 'last', 'answer', 'busy')
  const body = fc.oneof(fc.string(), fc.string({ unit: fc.constantFrom(...'aZ0_-=+/.\né\ud800') }))
  await fc.assert(
    fc.property(type, fc.uint8Array({ maxLength: 100 }), body, (type, bytes, body) => {
      expect(readSignal(writeSignal({ type, bytes }))).toEqual({ type, bytes })
      expect([type, undefined]).toContain(readSignal(`${type}.${body}`)?.type)
      expect(readSignal(`x${type}.${body}`)).toBeUndefined()
    }),
    { numRuns: 300 },
  )
})
