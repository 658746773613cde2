/** Small formats that cross from one release to the next. The code of 0.4.0 wrote each text here: never change one. */
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { storedNotes } from '../../src/client/page/stored-notes.js'
import { decodeFrame, encodeFrame, type Frame } from '../../src/host/wire/frame.js'
import { SignalSeal } from '../../src/network/signal-seal.js'
import { readCode } from '../../src/pairing/code.js'
import { lifeInNote, noteOf } from '../../src/shared/note.js'
import { type Body, readMessage, topicOf, writeMessage } from '../../src/signaling/transport/messages.js'

const incarnation = { counter: 3, nonce: 'nonce' }

describe('as in release 0.4.0', () => {
  it('a frame of wire 6 has these bytes, with each item that wire 5 lacks', () => {
    const text =
      'BiQBBHJvb20BBGZvcmsAA2FubgMFbm9uY2UDYm9iAQMFbm9uY2UEAAAPBAcJHQMBAgMrA2NpZAMFbm9uY2UDZGFuBS8CA2V2ZQNmYXk='
    const ends = { from: 'ann', to: 'bob' }
    const frame: Frame = {
      ...{ version: 6, lineage: { roomId: 'room', epoch: 1, forkId: 'fork' } },
      ...{ ...ends, fromIncarnation: incarnation, toIncarnation: incarnation },
      items: [
        { type: 'raft', group: 0, message: { type: 'stable', ...ends, term: 4, index: 7, read: 9 } },
        { type: 'unmerged', body: Uint8Array.of(1, 2, 3) },
        { type: 'lastVote', peerId: 'cid', incarnation, to: 'dan', term: 5 },
        { type: 'archived', peerIds: ['eve', 'fay'] },
      ],
    }
    expect(decodeFrame(new Uint8Array(Buffer.from(text, 'base64')))).toEqual({ ok: true, frame })
    expect(Buffer.from(encodeFrame(frame)).toString('base64')).toBe(text)
  })

  it('the note of an orderly end has this text, and this key in a browser', () => {
    const life = { peerId: 'ann', incarnation }
    expect(lifeInNote('ann 3 nonce')).toEqual(life)
    const setItem = vi.fn()
    vi.stubGlobal('localStorage', { setItem })
    onTestFinished(() => void vi.unstubAllGlobals())
    storedNotes('minutes').put(noteOf(life))
    expect(setItem.mock.calls).toEqual([['comity:ended:7:minutes:ann 3 nonce', '1']])
  })

  it.each([
    [
      'invitation',
      'AQABI0VniasrszXg5Uq0TU7MS8lMSSxJtTJUMFQoTSlQMDI0MjIyMzAyMlYwtDTSM9Az0jNUMDUwMDBQKKksUMjILy7h5QIAmzNxpw',
    ],
    [
      'answer',
      'AQEBI0VniasrszXg5Uq0TU7MS8lMSSxJtTJUMFQoTSlQMDI0MjIyMzAyMlYwtDTSM9Az0jNUMDUwMDBQKKksUMjILy7h5QIAT5n-_g',
    ],
  ] as const)('a pairing code of version 1 is read as an %s', async (kind, code) => {
    const sdp = 'v=0\r\na=candidate:1 1 udp 2122260223 192.0.2.1 50000 typ host\r\n'
    expect(await readCode(code, kind)).toEqual({ kind, id: '0123456789ab', sdp, isPacked: false })
  })

  describe('a transport', () => {
    const sender = { from: 'ann', browserId: 'laptop', incarnation: 3, life: 'first' }
    const head = { comity: 1, ...sender, number: 7, has: 'room', claims: null } as const

    it('has this topic', () => {
      expect(topicOf('minutes')).toBe('comity-3cce45ecc32bd7687f8eb5039c1dea0d')
    })

    it.each([
      '{"type":"hello"}',
      '{"type":"bye"}',
      '{"type":"here","to":"other"}',
      '{"type":"data","to":"other","stream":2,"offset":5,"text":"\\u00fc","acknowledges":[4,6],"isUrgent":true}',
    ])('carries the body %s', (body) => {
      const text = `{"comity":1,"from":"ann","browserId":"laptop","incarnation":3,"life":"first","number":7,"has":"room","claims":null,"body":${body}}`
      const message = { ...head, body: JSON.parse(body) as Body }
      expect(readMessage(text, null)).toEqual(message)
      expect(writeMessage(message, null)).toBe(text)
    })

    it('carries the sealed message of a private room', () => {
      const text =
        'j7PTgEfK9jxDoiHs7Z/zwaaG0DyAq+lvar8IRn4dnfECEyoSzBwhjSqz9xurjad9o3ja/nH4qGPM6iwUTX8K0h/kxz9yb1jJ8UJx66LXVNV/aWP1zc5Wq8C8NlXrdaEhNGmeyt9WovBvJ7AYE3qE8QiO5ujEmv5pSl0ZbElbaDuYv6NHvcuPNAKUXswR7r6vsSodMcxq6cd0M0BQ/GjY+HVJDURCz0UqMImtNug9caRCWm4='
      const seal = new SignalSeal(new Uint8Array(32).fill(7))
      expect(readMessage(text, seal)).toEqual({ ...head, body: { type: 'hello' } })
    })
  })
})
