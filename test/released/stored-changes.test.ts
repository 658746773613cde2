/** The changes, parts and notes of a release (`record-changes.ts`), opened by new browsers with today's code. */
import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { describe, expect, it, onTestFinished } from 'vitest'
import { Doc } from 'yjs'
import { keysOf, unseal } from '../../src/mailbox/copies/seal.js'
import { roomKeysOf } from '../../src/shared/secret.js'
import { epoch } from '../../src/simulation/doubles/clock.js'
import { doublesOf } from '../../src/testing/doubles.js'
import { todaysPages } from './mailbox-code.js'
import { baseIn, type Copies, photo, type RecordedChanges, Trip } from './stored-mailbox.js'

const { ComityProvider, observeMailbox } = todaysPages
/** A day in the first week of both recordings. A later visit rewrites the base. */
const soonAfter = '2027-01-05'

describe.each(['0.12.0', '0.13.0'])('the box of %s', (release) => {
  const file = new URL(`changes-${release}.json.gz`, import.meta.url)
  const recorded: RecordedChanges = JSON.parse(gunzipSync(readFileSync(file)).toString())

  async function open(copies: Copies) {
    const { key } = await keysOf('trip', (await roomKeysOf('trip', recorded.secret))?.linkKey)
    return Promise.all(Object.values(copies).map((text) => unseal(new Uint8Array(Buffer.from(text, 'base64')), key)))
  }

  /** Two newcomers in turn find the whole room, and add to it. Resolves with the reasons of their mailboxes' errors. */
  async function visitTwice(copies: Copies, day = soonAfter) {
    const trip = new Trip(todaysPages, copies, { secret: recorded.secret })
    onTestFinished(() => trip.network.close())
    Object.assign(doublesOf(trip.network).clock, { wallOffset: Date.parse(day) - epoch })
    const reasons = []
    for (const [i, user] of ['eve', 'fay'].entries()) {
      const { room, end } = await trip.enter(user)
      const provider = new ComityProvider(room, 'notes', new Doc())
      await trip.done(provider.loaded)
      const entries = await trip.done(room.store.entries(''))
      expect(Object.fromEntries(entries.map(({ key, value }) => [key, value]))).toEqual({ city: 'Porto', photo })
      expect(provider.doc.getText().toString()).toBe('Bring boots and a map')
      expect([await trip.done(room.counter('visits').add(1)), room.unmerged.current]).toEqual([i + 1, []])
      reasons.push(Object(observeMailbox(room).current.error).reason)
      await end()
      provider.destroy()
    }
    return { reasons, copies: trip.copies }
  }

  it('[X11] has layers, which give a newcomer the whole room, and whose base bears its change', async () => {
    const bases = (await open(recorded.layers)).map((one) => Object(one).base)
    expect([bases[0], new Set(bases.slice(1))]).toEqual([null, new Set([baseIn(recorded.layers).split('/')[1]])])
    const { reasons, copies } = await visitTwice(recorded.layers)
    expect([reasons, baseIn(copies)]).toEqual([[undefined, undefined], baseIn(recorded.layers)])
  })

  it('[X11] gives the whole room a year later too, and gets a new base', async () => {
    const { reasons, copies } = await visitTwice(recorded.layers, '2028-01-05')
    expect(reasons).toEqual([undefined, undefined])
    expect(baseIn(copies)).not.toBe(baseIn(recorded.layers))
  })

  it('[X11] has a change in parts, which a newcomer joins', async () => {
    expect((await open(recorded.parts)).filter((one) => 'part' in Object(one)).length).toBeGreaterThan(1)
    expect((await visitTwice(recorded.parts)).reasons).toEqual([undefined, undefined])
  })

  it('[X1] has a note, which tells each newcomer that work was too large', async () => {
    expect((await visitTwice(recorded.outgrown)).reasons).toEqual(['too-large', 'too-large'])
  })

  it('[X11] has a note that names a torn base', async () => {
    expect(await open(recorded.tornNote)).toMatchObject([{ note: { torn: [baseIn(recorded.layers).split('/')[1]] } }])
  })
})
