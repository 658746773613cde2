// For tests: random messages of guests and members. The types make each new message need an entry here.
import * as fc from 'fast-check'
import { cursorMax, nameMax, roleMax } from './limits.js'
import { type Answer, type GuestMessage, guestVersion, type Hello, type MemberMessage, refusals } from './messages.js'
import { secretBytes } from './ticket.js'

type Cases<M extends { type: string }> = { readonly [T in M['type']]: fc.Arbitrary<Extract<M, { type: T }>> }

const plain = { noNullPrototype: true }
const unit = fc
  .oneof(fc.nat(0x7f), fc.nat(0xffff), fc.constantFrom(0xfeff, 0xd800))
  .map((code) => String.fromCharCode(code))
const text = (maxLength: number) => fc.string({ unit, maxLength })
const name = text(nameMax)
const data = fc.uint8Array({ minLength: 1, maxLength: 40 })
const secret = fc.uint8Array({ minLength: secretBytes, maxLength: secretBytes })
const candidate = fc.string()
const mark = fc.string()
const actionId = { author: text(32), count: fc.nat() }
const sdp = fc.constant('v=0\r\nm=application 9 UDP/DTLS/SCTP webrtc-datachannel\r\na=mid:0\r\n')
const description = fc.option(fc.record({ sdp, candidates: fc.array(candidate) }, plain))

function message<const T extends string, F>(type: T, fields: { [K in keyof F]: fc.Arbitrary<F[K]> }) {
  return fc.record<F>(fields).map((drawn) => ({ type, ...drawn }))
}

export const hello: fc.Arbitrary<Hello> = fc.record(
  { version: fc.constant(guestVersion), ticket: secret, browser: secret, offer: description },
  plain,
)

export const answers: Cases<Answer> = {
  taken: message('taken', { answer: description }),
  refused: message('refused', { reason: fc.constantFrom(...refusals) }),
}

export const guestMessages: Cases<GuestMessage> = {
  candidate: message('candidate', { candidate }),
  observe: message('observe', { name }),
  open: message('open', { name, vector: data }),
  close: message('close', { name }),
  edit: message('edit', { name, update: data }),
  flush: message('flush', { name, number: fc.nat() }),
  cursor: message('cursor', { name, state: text(cursorMax) }),
  play: message('play', { name, mark: fc.option(mark) }),
  act: message('act', { name, ...actionId, action: data, version: fc.nat(), mark, isRepeat: fc.boolean() }),
  dismiss: message('dismiss', { name, ids: fc.array(text(32)) }),
  clock: message('clock', { name }),
}

export const memberMessages: Cases<MemberMessage> = {
  candidate: guestMessages.candidate,
  welcome: message('welcome', { user: text(64), role: text(roleMax), hasQuorum: fc.boolean() }),
  status: message('status', { hasQuorum: fc.boolean() }),
  view: message('view', { name, value: data }),
  patch: message('patch', { name, patch: data }),
  together: message('together', { count: fc.integer({ min: 2, max: 9 }) }),
  document: message('document', { name, update: data, vector: data, mayEdit: fc.boolean() }),
  receipt: message('receipt', {
    name,
    mayEdit: fc.boolean(),
    number: fc.nat(),
    refusal: fc.constantFrom(null, 'again'),
  }),
  flushed: message('flushed', { name, number: fc.nat(), isStored: fc.boolean() }),
  update: message('update', { name, update: data }),
  cursors: message('cursors', { name, states: fc.array(fc.record({ client: fc.nat(), state: fc.json() }, plain)) }),
  game: message('game', {
    ...{
      name,
      isFirst: fc.boolean(),
      version: fc.nat(),
      now: fc.nat(),
      mark,
      epoch: fc.string(),
      view: fc.option(data),
    },
    verdict: fc.option(
      fc.record({ ...actionId, outcome: fc.constantFrom('applied', 'gap'), message: fc.string() }, plain),
    ),
    dropped: fc.option(
      fc.array(
        fc.record({ id: fc.string(), action: data, reason: fc.constant('refused'), message: fc.string() }, plain),
      ),
    ),
  }),
  fault: message('fault', { name, reason: fc.constantFrom('not-shared', 'view', 'too-large', 'read-only') }),
}
