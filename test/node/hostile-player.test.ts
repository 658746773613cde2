/**
 * The promise of games, against Eve: a guest with a valid ticket and code of its own. Two members, the honest guest
 * Ann and the server run on loopback. Each test has a new deal, in which Ann begins.
 */
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, vi } from 'vitest'
import { WebSocket } from 'ws'
import { visitOn } from '../../src/guests/guest/visit.js'
import { type ShareError, serveGuests } from '../../src/guests/index.js'
import { actionBytesMax, actionRate, authorRate, droppedMax } from '../../src/guests/limits.js'
import type { Verdict } from '../../src/guests/messages.js'
import { createSecret } from '../../src/node/index.js'
import { guestPlatformWith } from '../../src/node/platform.js'
import { createNodeRooms } from '../../src/node/rooms.js'
import type { Game } from '../../src/reducer/game/game.js'
import { diceOf } from '../../src/reducer/game/point.js'
import { replicate } from '../../src/reducer/index.js'
import { type GuestPort, guestPortKey } from '../../src/reducer/page/guest-port.js'
import { randomText } from '../../src/shared/random-text.js'
import { encodeValue } from '../../src/shared/value.js'
import type { WebSocketLike } from '../../src/signaling/client/platform.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { isThorough } from '../thorough.js'
import { allCards, type Cards, type Move, rules, type View, view } from './hostile-cards.js'
import { type Ground, HostileGuest } from './hostile-guest.js'

const until = <T>(condition: () => T) => vi.waitUntil(condition, { timeout: 60_000, interval: 5 })
const say = (text: string): Move => ({ type: 'say', text })

// It lets all other data pass, so that the tests reach `reduce`.
const isGuestAction = (move: Move): boolean => String(move?.type) !== 'online'

async function openClub() {
  const server = await createSignalingServer({ port: 0, host: '127.0.0.1', settleMs: 0 })
  const secret = await createSecret('club')
  const errors: unknown[] = []
  const onError = (error: unknown): void => void errors.push(error)
  const join = async (user: string) => {
    const room = await createNodeRooms().join('club', {
      create: true,
      secret,
      user,
      signaling: server.url,
      webrtc: false,
    })
    return { room, guests: serveGuests(room, { onError }) }
  }
  const members = [await join('laptop'), await join('tablet')] as const
  const invite = (user: string, role = 'player') => members[0].guests.invite({ user, role })
  const tickets = { ann: await invite('ann'), eve: await invite('eve'), sam: await invite('sam', 'spectator') }
  await until(() => members.every(({ guests }) => guests.tickets.current.length === 3))
  const ground: Ground = {
    until,
    createSocket: () => new WebSocket(server.url) as WebSocketLike,
    createDirect: () => expect.unreachable("these links use the server's relay"),
  }
  async function close(): Promise<void> {
    await Promise.all(members.map(({ room }) => room.leave()))
    await server.close()
  }
  return { members, tickets, url: server.url, ground, errors, onError, close }
}

async function newDeal() {
  const name = randomText()
  /** The members that have asked `mayAct`, one entry for each call. */
  const asked: string[] = []
  const share = ({ room, guests }: (typeof club.members)[number]) => {
    const game = replicate(room, name, { ...rules, onError: club.onError })
    guests.shareGame(name, game, {
      view,
      isGuestAction,
      mayAct: ({ role }) => asked.push(room.user) > 0 && role === 'player',
    })
    guests.shareGame(`${name} on show`, game, { view })
    return game
  }
  const [laptop, tablet] = [share(club.members[0]), share(club.members[1])]
  await laptop.dispatch({ type: 'deal', players: ['ann', 'eve'] })
  const table = await visitOn(guestPlatformWith(null), club.tickets.ann, { signaling: club.url, onError: club.onError })
  const statuses = new Set<string>()
  table.observeStatus().subscribe(({ status }) => statuses.add(status))
  const ann = table.game<View, Move>(name)
  await until(() => ann.current?.hand.length && tablet.confirmed.order.length)
  const { stored } = Reflect.get(laptop, guestPortKey) as GuestPort<Cards, Move>
  /** Resolves once both members have all earlier actions. */
  async function state(): Promise<Omit<Cards, 'online'>> {
    for (const game of [tablet, laptop]) await game.dispatch({ type: 'online', users: game.confirmed.online })
    const { online, ...rest } = laptop.confirmed
    expect(tablet.confirmed).toMatchObject(rest)
    return rest
  }
  return {
    name,
    laptop,
    tablet,
    table,
    statuses,
    ann,
    asked,
    state,
    dealt: await state(),
    stored: () => stored() as Game<Cards>,
  }
}

let club: Awaited<ReturnType<typeof openClub>>
let deal: Awaited<ReturnType<typeof newDeal>>
const hostiles: { readonly user: string; readonly guest: HostileGuest }[] = []

/** A hostile link that has its first view. `place` chooses the member. */
async function sit(
  user: keyof typeof club.tickets,
  { name = deal.name, place = 0, mark = null as string | null } = {},
) {
  const guest = new HostileGuest(club.ground, club.tickets[user])
  hostiles.push({ user, guest })
  const link = await guest.visit('relay', {}, { place })
  link.send({ type: 'play', name, mark })
  const first = await until(() => link.all('game')[0])
  const verdicts = (): Verdict[] => link.all('game').flatMap(({ verdict }) => verdict ?? [])
  /** `fields` replace those of the message, or are added to it. */
  const send = (action: unknown, fields: object = {}): void =>
    link.send({
      ...{ type: 'act', name, author: randomText(), count: 0, version: 0, mark: first.mark, isRepeat: false },
      ...{ action: encodeValue(action), ...fields },
    })
  const act = (action: unknown, fields: object = {}): Promise<Verdict> => {
    const { length } = verdicts()
    send(action, fields)
    return until(() => verdicts()[length])
  }
  const outcomeOf = async (action: unknown, fields: object = {}) => (await act(action, fields)).outcome
  return { link, mark: first.mark, verdicts, send, act, outcomeOf }
}

beforeAll(async () => {
  club = await openClub()
})
afterAll(() => club.close())
beforeEach(async () => {
  deal = await newDeal()
})

// After each test Ann plays on over her first link. The bytes of each hostile guest have exactly the cards of its views.
afterEach(async () => {
  const known = hostiles.splice(0)
  const { hands, pile } = await deal.state()
  await deal.ann.dispatch({ type: 'draw' })
  expect(deal.ann.current?.hand).toEqual((await deal.state()).hands['ann'])
  const { point, recent, ids } = deal.stored()
  const dice = [...recent.flatMap(({ dice }) => dice ?? []), ...['laptop', 'eve'].map((user) => diceOf(point, user))]
  const sought = Object.fromEntries([...allCards, point.seed, ...dice, ...ids].map((text) => [text, `${text}`]))
  for (const { guest } of known) guest.close()
  for (const { user, guest } of known)
    expect(guest.found(sought).sort()).toEqual([...(hands[user] ?? []), ...pile].sort())
  expect([...deal.statuses]).toEqual(['ready'])
  expect(club.errors.splice(0)).toEqual([])
  deal.table.leave()
  for (const game of [deal.laptop, deal.tablet]) game.close()
})

it('[U10] it plays only in its turn, and only its own cards', async () => {
  const eve = await sit('eve')
  const { hands, deck } = deal.dealt
  for (const move of [{ type: 'draw' }, { type: 'play', card: hands['eve']?.[0] }])
    expect(await eve.act(move)).toMatchObject({ outcome: 'refused', message: 'it is not your turn' })
  expect(await deal.state()).toEqual(deal.dealt)
  await deal.ann.dispatch({ type: 'play', card: hands['ann']?.[0] ?? '' })
  for (const card of [hands['ann']?.[1], deck[1]])
    expect(await eve.act({ type: 'play', card })).toMatchObject({ message: 'that is not your card' })
  expect(await eve.outcomeOf({ type: 'draw' })).toBe('applied')
})

it('[U10] a claim of another user, role or kind counts for nothing', async () => {
  const eve = await sit('eve')
  for (const user of ['ann', 'laptop']) {
    const claims = { user, role: 'dealer', guest: null, kind: 'online', time: 2 ** 50 }
    expect(await eve.act({ type: 'draw', ...claims }, claims)).toMatchObject({ message: 'it is not your turn' })
    expect(await eve.act({ type: 'deal', players: ['eve'] }, claims)).toMatchObject({ message: 'only the table deals' })
    // This is the form in which the log has the action of a guest.
    expect(await eve.act([{ type: 'draw' }, null, [user, 'player', '']])).toMatchObject({ message: 'that is no move' })
    await eve.act(say(user), claims)
  }
  expect(await deal.state()).toEqual({ ...deal.dealt, talk: ['eve as player: ann', 'eve as player: laptop'] })
  expect(deal.laptop.now()).toBeLessThan(2 ** 50)
})

it('[U10] without mayAct nothing reaches the log, also as a repeat', async () => {
  for (const { outcomeOf } of [await sit('sam'), await sit('eve', { name: `${deal.name} on show` })]) {
    expect(await outcomeOf(say('hello'))).toBe('not-allowed')
    expect(await outcomeOf(say('hello'), { isRepeat: true })).toBe('unknown')
  }
  expect(await deal.state()).toEqual(deal.dealt)
  expect(deal.stored().recent.filter(({ user }) => user === 'sam' || user === 'eve')).toEqual([])
})

it('[U10] it cannot send the action of online', async () => {
  const eve = await sit('eve')
  const users = ['nobody']
  for (const action of [{ type: 'online', users }, { type: 'online' }, { type: ['online'], users }])
    expect(await eve.outcomeOf(action)).toBe('not-allowed')
  expect(await eve.outcomeOf({ type: 'online', users }, { isRepeat: true })).toBe('unknown')
  await deal.state()
  expect(deal.stored().recent.filter(({ user }) => user === 'eve')).toEqual([])
})

it('[U11] a fault of the rules quotes a card only to the member', async () => {
  for (const type of ['crash', 'spoil']) {
    const eve = await sit('eve')
    for (let i = 0; i < 2; i++) expect(await eve.act({ type })).toMatchObject({ outcome: 'rules', message: '' })
  }
  const causes = club.errors.splice(0).map((error) => String((error as ShareError).cause))
  expect(causes).toEqual(Array(2).fill(expect.stringContaining(deal.dealt.deck[0] ?? '')))
  expect(await deal.state()).toEqual(deal.dealt)
})

it('[U12] a hidden move sends it nothing, and its own shuffle shows no dice', async () => {
  const eve = await sit('eve')
  for (let i = 0; i < 10; i++) await deal.ann.dispatch({ type: 'shuffle' })
  expect(await eve.outcomeOf({ type: 'shuffle' })).toBe('applied')
  expect(eve.link.all('game').map(({ mark }) => mark.length)).toEqual([eve.mark.length, eve.mark.length])
})

it('[U10] bytes that are no action get a verdict, and the link stays', async () => {
  const eve = await sit('eve')
  const cases = {
    'no CBOR': Uint8Array.of(0xff),
    'cut off': encodeValue(say('hello')).slice(0, -1),
    'bytes after the end': Uint8Array.of(...encodeValue(say('hello')), 0),
    'an array that claims four billion items': Uint8Array.of(0x9a, 0xff, 0xff, 0xff, 0xff),
    'thousands of nested arrays': new Uint8Array(actionBytesMax).fill(0x81, 0, -1),
    'an unknown tag': Uint8Array.of(0xd9, 0x12, 0x34, 0),
    'a date': encodeValue({ ...say('hello'), at: new Date(0) }),
  }
  for (const [name, action] of Object.entries(cases))
    expect(await eve.outcomeOf(null, { action }), name).toBe('malformed')
  const inherited = JSON.parse('{"__proto__":{"type":"say","text":"inherited"}}')
  expect(await eve.act(inherited)).toMatchObject({ message: 'that is no move' })
  expect(await eve.outcomeOf(say('hello'), { version: 1 })).toBe('outdated')
  for (const count of [1, Number.MAX_SAFE_INTEGER]) expect(await eve.outcomeOf(say('hello'), { count })).toBe('gap')
  expect(await deal.state()).toEqual(deal.dealt)
})

it('[U13] a message that is too large or has a wrong field ends the link', async () => {
  for (const fields of [
    { action: encodeValue(say('x'.repeat(actionBytesMax))) },
    { action: say('not encoded') },
    { author: 'x'.repeat(33) },
    { count: -1 },
    { count: 0.5 },
    { mark: null },
    { type: 'dismiss', ids: Array(droppedMax + 1).fill('id') },
  ]) {
    const { link, send } = await sit('eve')
    send(say('hello'), fields)
    expect(await until(() => link.ended)).toBe('protocol')
  }
  expect(await deal.state()).toEqual(deal.dealt)
})

it.runIf(isThorough)('[U13] several links of one user share its rate of actions, and Ann plays meanwhile', async () => {
  const links = await Promise.all(Array.from({ length: 6 }, () => sit('eve')))
  const began = performance.now()
  const flood = links.map(async ({ act }, i) => {
    for (let count = 0; count < 20; count++) await act(say('more'), { author: `link ${i}`, count })
  })
  await deal.ann.dispatch(say('still here'))
  await Promise.all(flood)
  expect(actionRate.burst + (actionRate.perSecond * (performance.now() - began)) / 1_000).toBeGreaterThanOrEqual(120)
  const { talk } = await deal.state()
  expect([talk.length, talk.at(-1)]).toEqual([121, 'eve as player: more'])
})

it('[U13] a flood of new authors that awaits no verdict stays within their rate', async () => {
  const eve = await sit('eve')
  const began = performance.now()
  for (let round = 0; round < 2 * authorRate.burst; round++) {
    for (let i = 0; i < 5; i++) eve.send(say('more'))
    await deal.ann.dispatch({ type: 'shuffle' })
  }
  const { length } = (await deal.state()).talk
  expect(length).toBeGreaterThan(0)
  expect(length).toBeLessThanOrEqual(authorRate.burst + (authorRate.perSecond * (performance.now() - began)) / 1_000)
})

it('[U10] a mark that is changed, or is of another game, carries no action', async () => {
  const { mark, link, outcomeOf } = await sit('eve')
  for (const { room, guests } of club.members) guests.shareGame('other', replicate(room, 'other', rules), { view })
  link.send({ type: 'play', name: 'other', mark })
  const other = await until(() => link.all('game').find(({ name }) => name === 'other'))
  const changedAt = (at: number): string => mark.slice(0, at) + (mark[at] === '0' ? '1' : '0') + mark.slice(at + 1)
  for (const wrong of [...[0, 40, mark.length - 1].map(changedAt), mark.slice(2), '', '00', 'no hex', other.mark]) {
    expect(await outcomeOf(say('hello'), { mark: wrong })).toBe('malformed')
    await sit('eve', { mark: wrong })
  }
  expect(await deal.state()).toEqual(deal.dealt)
})

it("[U10] another guest's mark and ids give it neither that guest's view and verdicts, nor the place of its next action", async () => {
  const ann = await sit('ann')
  const eve = await sit('eve', { mark: ann.mark })
  const stolen = { author: 'page of ann', mark: ann.mark }
  expect(await ann.outcomeOf({ type: 'play', card: 'none' }, stolen)).toBe('refused')
  await deal.state()
  const inLog = deal.stored().recent.find(({ user }) => user === 'ann')?.author
  expect(await eve.outcomeOf(say('early'), { author: inLog, count: 1 })).toBe('gap')
  for (const count of [0, 1]) await eve.act(say(`${count}`), { ...stolen, count, isRepeat: true })
  await ann.act(say('1'), { ...stolen, count: 1 })
  expect((await deal.state()).talk).toEqual(['eve as player: 0', 'eve as player: 1', 'ann as player: 1'])
  // This link would see the card that Ann draws after each test.
  ann.link.close()
})

it('[U10] one id with two contents at two members counts once, and shows no card of the other content', async () => {
  const [here, there] = [await sit('eve'), await sit('eve', { place: 1 })]
  let races = 0
  for (let count = 0; count < 10; count++) {
    if ((await deal.state()).order[0] === 'ann') await deal.ann.dispatch({ type: 'draw' })
    const [drawing, talking] = count % 2 === 0 ? [here, there] : [there, here]
    deal.asked.length = 0
    const id = { author: 'twice', count }
    const outcomes = await Promise.all([drawing.outcomeOf({ type: 'draw' }, id), talking.outcomeOf(say('pass'), id)])
    expect(outcomes).toEqual(['applied', 'applied'])
    if (new Set(deal.asked).size === 2) races += 1
    const { hands, talk } = await deal.state()
    expect([...(hands['eve'] ?? []), ...talk]).toHaveLength(5 + count + 1)
  }
  expect(races).toBeGreaterThan(0)
  // Ann gets the turn, and both links have the last view.
  for (const { act } of [here, there]) await act({ type: 'draw' })
})
