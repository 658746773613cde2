/** What releases have left in browsers and in a box (`record-histories.ts`), opened by today's code. */
import { describe, expect, it, onTestFinished } from 'vitest'
import { applyUpdate, Doc } from 'yjs'
import { mergingOf } from '../../src/app/merging/merging.js'
import type { Room } from '../../src/client/room.js'
import { visitOn } from '../../src/guests/guest/visit.js'
import { serveGuests } from '../../src/guests/index.js'
import { waitingStoreOf } from '../../src/host/carry/waiting-store.js'
import { put, roomOf } from '../../src/machine/test-script.js'
import { replicate } from '../../src/reducer/index.js'
// A page imports it in real time, and virtual time would run past that.
import '../../src/shared/three-way.js'
import { decodeValue, encodeValue } from '../../src/shared/value.js'
import { keepVersions } from '../../src/versions/index.js'
import { mailboxOf } from '../../src/versions/room-saving.js'
import { Shelf } from '../../src/versions/shelf.js'
import { readBackup } from '../../src/versions/state.js'
import { restoreLabel } from '../../src/versions/thin.js'
import { ComityProvider, GuestProvider } from '../../src/yjs/index.js'
import { platformOf, today } from './guests-code.js'
import type { HistoryName } from './record-histories.js'
import { textStorageOf } from './stored-devices.js'
import { resumeTrip } from './stored-histories.js'
import { photo, rules } from './stored-mailbox.js'

type Resumed = Awaited<ReturnType<typeof resumeTrip>>

const keys = { 'seat/ann': { row: 1 }, 'seat/ben': { row: 2 }, list: ['of ann', 'of ben'] }

/** Takes the room's two tasks, and one ticket. */
async function expectWhole({ done, history }: Resumed, room: Room, more: object = {}): Promise<void> {
  const variables = ['title', 'packed/ann', 'packed/ben'].map((name) => room.variable(name))
  const game = replicate(room, 'chess', rules)
  await done(Promise.all([game, room.unmerged, ...variables].map(({ loaded }) => loaded)))
  const entries = (await done(room.store.entries(''))).filter(({ key }) => !/^(jobs|reducer)\//.test(key))
  expect(Object.fromEntries(entries.map(({ key, value }) => [key, value]))).toEqual({ ...keys, ...more })
  expect(variables.map(({ current }) => current)).toEqual(['Trip of ben', true, true])
  expect([game.current, room.unmerged.current]).toEqual([['move of ann', 'move of ben'], []])
  for (const user of ['ann', 'ben']) expect((await done(room.queue('jobs/').take())).value).toBe(`job of ${user}`)
  expect(await done(room.counter('tickets').add(1))).toBe(21)
  expect(await done(room.locks.request('plan', ({ token }) => token))).toBeGreaterThan(history.token)
}

describe("a room of 0.15.0's plain `join`", () => {
  const join = ({ network, secret }: Resumed, user: string) =>
    network.page(user).join('trip', { secret, signaling: '/signal', user })

  it('opens whole for its two members, and for a newcomer', async () => {
    const trip = await resumeTrip('plain')
    const [ann] = await trip.done(Promise.all([join(trip, 'ann'), join(trip, 'ben')]))
    await trip.done(ann.store.update<string[]>('list', (list = []) => [...list, 'today']))
    await expectWhole(trip, await trip.done(join(trip, 'cat')), { list: [...keys.list, 'today'] })
  })

  it('opens whole for one member after the app has got a mailbox, which then has it too', async () => {
    const trip = await resumeTrip('plain')
    await trip.visit('ann', ({ set }) => set('today', 1))
    await expectWhole(trip, (await trip.enter('cat')).room, { today: 1 })
  })
})

describe('a mailbox without a witness and without `changes`', () => {
  it('[X1] gives a newcomer the whole room', async () => {
    const trip = await resumeTrip('plainMailbox')
    await expectWhole(trip, (await trip.enter('cat')).room)
  })

  it.each(['before', 'after'])('[X3] gets the unsent write of a member who returns %s a newcomer', async (when) => {
    const trip = await resumeTrip('plainMailbox')
    const order = when === 'before' ? ['ann', 'cat'] : ['cat', 'ann']
    for (const user of order) await trip.visit(user, ({ set }) => set(user, 1))
    await expectWhole(trip, (await trip.enter('dan')).room, { unsent: true, ann: 1, cat: 1 })
  })
})

const listed = ({ unmerged }: Room) => unmerged.current.map(({ variable, key, value }) => [variable ?? key, value])

describe.each(['0.16.0', '0.17.0'])('%s has left', (release) => {
  const resume = (name: HistoryName) => resumeTrip(name, { onWaiting() {} }, release)

  it.each(['ann', 'ben', 'cat'])(
    '[X1] a room that two people have filled in turn, which %s gets whole',
    async (user) => {
      const trip = await resume('inTurn')
      await expectWhole(trip, (await trip.enter(user)).room)
    },
  )

  it("[X14] a letter with its `configuration`, from which a returning page begins her colleague's history", async () => {
    const { enter, done, doubles, network } = await resume('photo')
    const idsInBox = () => [...doubles.mailbox.boxes.values()].flatMap((box) => [...box.keys()])
    const recorded = idsInBox()
    const ben = await enter('ben')
    await network.advance(3_000)
    expect(idsInBox()).toEqual(recorded)
    const ann = await enter('ann')
    await ann.set('note', 1)
    expect(await ann.store()).toEqual({ photo, note: 1 })
    expect((await done(ben.room.metrics())).bytesSent).toBeLessThan(photo.length / 2)
  })

  it.each([
    ['the time of a page that was apart', 'offlineTitle'],
    ["a mark's `since`", 'unsentTitle'],
  ] as const)('[V4] a value with %s, which loses to the saved one and is listed', async (_, name) => {
    const { open, until } = await resume(name)
    const { room, saved } = await open('ann')
    const title = room.variable('title')
    title.subscribe(() => {})
    await until(() => listed(room).length > 0)
    await saved()
    expect([title.versions.map(({ value }) => value), listed(room)]).toEqual([['of ben'], [['title', 'of ann']]])
  })

  it('[V4][S18] the entries of a variable and of `editKey`, which stay listed until they are dismissed', async () => {
    const { enter, done, until } = await resume('listed')
    const { room, store } = await enter('ann')
    const title = room.variable('title')
    await done(Promise.all([room.unmerged.loaded, title.loaded]))
    expect([await store(), title.current]).toEqual([{ note: 'of Ben' }, 'of ben'])
    expect(Object.fromEntries(listed(room))).toEqual({ title: 'of ann', note: 'Do not send the invoice' })
    await done(room.dismiss(room.unmerged.current.map(({ id }) => id)))
    await until(() => listed(room).length === 0)
  })

  it.each([
    ['is filed', 'waitingVersion', true],
    ['is dropped after a later `deletedAt`', 'outdatedVersion', false],
  ] as const)('a version that waits in a browser, and %s', async (_, name, isFiled) => {
    const { enter, done, until, doubles } = await resume(name)
    const { room } = await enter('ann')
    const { stored } = doubles.seats().at(-1)?.browser.marks ?? expect.fail('no page')
    const waiting = () => [...stored.keys()].filter((key) => /^version:(?!known)/.test(key))
    expect(waiting()).toHaveLength(1)
    const versions = keepVersions(room)
    await until(() => waiting().length === 0)
    const exports = await done(Promise.all((await done(versions.list())).map(({ id }) => versions.export(id))))
    const values = exports.flatMap((bytes) => readBackup(bytes).keys.map(([, value]) => decodeValue(value)))
    expect(values.join().includes('under the mat')).toBe(isFiled)
  })

  it('`version:known`, which dates the version of a page that opens offline', async () => {
    const { open, done, until, network, doubles, history } = await resume('waitingVersion')
    const recorded = history.devices['ann']?.marks ?? expect.fail('no device')
    network.goOffline('ann')
    const { room, set } = await open('ann')
    const { stored } = doubles.seats().at(-1)?.browser.marks ?? expect.fail('no page')
    await done(keepVersions(room, { onError() {} }).ready)
    await set('plan', 'Another plan. '.repeat(20))
    await done(room.store.delete('plan'))
    const added = () => [...stored].find(([key]) => key.startsWith('version:') && !recorded.has(key))
    await until(added)
    expect(added()?.[1]).toMatchObject(Object(recorded.get('version:known')))
  })
})

describe('0.17.0 has also left', () => {
  const resume = (name: HistoryName) => resumeTrip(name, { onWaiting() {} }, '0.17.0')

  it.each([
    ["a browser's `edits`", 'notedEdit'],
    ["an ended store's `edits`", 'endedEdit'],
    ["an entry's `base`", 'listedEdit'],
  ] as const)('[N13] %s and `controls`, by which a page without the form merges a text', async (_, name) => {
    const { enter, until } = await resume(name)
    const { room, store } = await enter('ann')
    await until(() => listed(room).length > 0)
    mergingOf(room)
    await until(() => listed(room).length === 0)
    expect(await store()).toMatchObject({ 'form/plan': 'Porto\nby train\nin June' })
  })

  it("[S26] a mark with `at`, whose writes with `isBlind` replace the values in the browser's copy", async () => {
    const { enter, history } = await resume('lastWrites')
    const writes = [{ isBlind: true }, { isBlind: true, seen: expect.any(Number) }]
    expect([...(history.devices['ann']?.marks.values() ?? [])]).toMatchObject([
      true,
      { waiting: { at: expect.any(Number), writes } },
    ])
    const { room, store, saved } = await enter('ann')
    await saved()
    expect([await store(), listed(room)]).toEqual([{ unread: 'last', read: 'last' }, []])
  })

  it("[S26] a write's `seen`, by which it replaces that value without the browser's copy", async () => {
    const { history } = await resume('lastWrites')
    const [, mark] = history.devices['ann']?.marks.values() ?? []
    const { script, sessions } = roomOf('ann')
    for (const key of ['unread', 'read']) script.send(sessions.ann, put(key, { value: encodeValue('old') }))
    const { changes } = waitingStoreOf(Object(mark).waiting, script.state)
    // The second dot is that of the replaced write.
    expect(changes.filter(({ dots }) => dots.length === 2).map(({ key }) => key)).toEqual(['read'])
  })

  it("[V4] a mark's `ownRules`, so a page that opens no variable lists only the one without a rule", async () => {
    const { enter, until, network } = await resume('ownRules')
    const { room } = await enter('ann')
    await until(() => listed(room).length > 0)
    await network.advance(10_000)
    expect(listed(room)).toEqual([['title', 'of ann']])
  })

  it("[V5] a second founding in a clock, by which the older room's value wins", async () => {
    const { enter, until } = await resume('foundedTwice')
    const { room } = await enter('cat')
    const title = room.variable('title')
    title.subscribe(() => {})
    await until(() => listed(room).length > 0)
    expect([title.current, listed(room)]).toEqual(['of ann', [['title', 'of ben']]])
  })

  it('[X13] the note of a win, which stays hidden until the box has it', async () => {
    const { enter, until, network, doubles } = await resume('unsavedWin')
    network.goOffline('ann')
    const { room, store } = await enter('ann')
    expect(await store()).toEqual({ seat: 'free' })
    network.goOnline('ann')
    const seat = room.store.observe('seat')
    seat.subscribe(() => {})
    await until(() => seat.current?.value === 'of Ann')
    await until(() => doubles.seats().at(-1)?.browser.textStorage.stored.size === 0)
  })

  it('the records `edits:ID/N`, whose words of a deleted paragraph become a version', async () => {
    const { enter, done, network } = await resume('lostParagraph')
    const { room } = await enter('ben')
    const versions = keepVersions(room)
    await network.advance(20_000)
    const { id } = (await done(versions.list())).find(({ label }) => label === 'with offline edits') ?? expect.fail()
    const [doc, { documents }] = [new Doc(), readBackup(await done(versions.export(id)))]
    for (const [, updates] of documents ?? [])
      for (const update of decodeValue(updates) as Uint8Array[]) applyUpdate(doc, update)
    expect(doc.getXmlFragment('body').toString()).toBe('<p>New, and his words</p>')
  })

  it('versions with `stateAt`, which dates one that was filed late, and with `isBeforeUndo`', async () => {
    const { enter, done } = await resume('undoneRestore')
    const { room, store } = await enter('ben')
    const versions = keepVersions(room)
    const all = await done(versions.list())
    const plans = await done(
      Promise.all(
        all.map(async ({ id }) => readBackup(await versions.export(id)).keys.map(([, one]) => decodeValue(one))),
      ),
    )
    const timeOf = (plan: string): number => all[plans.findIndex((one) => one.join().includes(plan))]?.at ?? Number.NaN
    expect(timeOf('first') - timeOf('under the mat')).toBeGreaterThan(3_600_000)
    const shelf = new Shelf(mailboxOf(room).spare(), Number.POSITIVE_INFINITY, () => {})
    const replaced = (await done(shelf.list())).filter(({ label }) => label === restoreLabel)
    expect([await store(), replaced.map(({ isBeforeUndo }) => isBeforeUndo)]).toEqual([
      { plan: 'second' },
      [undefined, true],
    ])
  })

  it("[U8] a guest's Yjs edits in `localStorage`, which its next visit sends", async () => {
    const { enter, done, until, network, history } = await resume('guestEdit')
    const { ticket, texts: recorded } = history.guest ?? expect.fail('no guest')
    const [{ room }, texts] = [await enter('ann'), new Map(recorded)]
    const provider = new ComityProvider(room, 'notes', new Doc())
    onTestFinished(() => provider.destroy())
    serveGuests(room).shareDocument('notes', provider, { mayEdit: () => true })
    const platform = { ...platformOf(today, network.page('guest')), storage: () => textStorageOf(texts) }
    const visit = await done(visitOn(platform, ticket, { signaling: '/signal', onWaiting() {} }))
    const ofGuest = new GuestProvider(visit, 'notes', new Doc())
    onTestFinished(() => ofGuest.destroy())
    await until(() => [...texts.keys()].every((key) => !key.includes('/edits/')))
    expect(provider.doc.getText().toString()).toBe('Boots and a map')
  })
})
