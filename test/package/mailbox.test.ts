/** People who are not online together, with the installed package, its server as a process, and profiles on disk. */
import process from 'node:process'
import { setTimeout as pass } from 'node:timers/promises'
import type { Route } from '@playwright/test'
import type { Square } from 'chess.js'
import { afterAll, beforeAll, beforeEach, describe, it, onTestFinished } from 'vitest'
import type { Text } from 'yjs'
import type { Action, Game } from '../../examples/chess/rules.js'
import { findFirefox } from '../../scripts/firefox.js'
import type { Guests } from '../../src/guests/index.js'
import type { forget as forgetRoom, Lock, Observable, Room } from '../../src/index.js'
import type { hasUnsentWork as hasUnsent, SavingStatus } from '../../src/mailbox/index.js'
import type { Replicated } from '../../src/reducer/index.js'
import { launchFirefox } from '../browser/firefox.js'
import { isThorough } from '../thorough.js'
import { expect } from '../tools/desk.js'
import { Project } from '../tools/project.js'
import { publishTrip, type Server, startServer } from './trip-app.js'
import { Visitor } from './visitors.js'

// The globals of a member's page.
declare const room: Room
declare const game: Replicated<Game, Action>
declare const note: Text
declare const guests: Guests
declare const held: Lock
declare const saving: Observable<SavingStatus>
declare const forget: typeof forgetRoom
declare const hasUnsentWork: typeof hasUnsent

const firefox = findFirefox()
const isSaved = "room.unsaved.current === 0 && box.current.state === 'current'"
/** What a page shows after `plan`. */
const planned = 'Our trip / Rome / Ann / Pack boots'

async function plan(): Promise<void> {
  note.insert(0, 'Pack boots')
  await Promise.all([
    room.store.set('title', 'Our trip'),
    room.variable('place').set('Rome'),
    game.dispatch({ type: 'sit', name: 'Ann' }),
  ])
}

/** Does not wait for the room to be ready, so the next call is made as early as a person can make it. */
async function enter(visitor: Visitor, link: string): Promise<void> {
  await visitor.open(link)
  await visitor.page.waitForFunction(() => 'room' in window)
}

async function leave(visitor: Visitor): Promise<void> {
  await visitor.page.waitForFunction(isSaved)
  expect(await visitor.page.evaluate(() => room.unmerged.loaded.then(() => room.unmerged.current))).toEqual([])
  await visitor.close()
}

async function reach({ page }: Visitor, state: SavingStatus['state']): Promise<void> {
  await page.waitForFunction((state) => saving.current.state === state, state)
}

/** Waits until these pages are the room's voters, and linked without the server. */
async function meet(...visitors: Visitor[]): Promise<void> {
  const areLinked = (count: number): boolean =>
    room.members.current.filter(({ self, link, role }) => role === 'voter' && (self || link === 'webrtc')).length ===
    count
  for (const { page } of visitors) await page.waitForFunction(areLinked, visitors.length)
}

describe.skipIf(process.platform === 'win32')('a room with a mailbox', { timeout: 300_000 }, () => {
  let project: Project
  let site: string
  let server: Server
  beforeAll(async () => {
    project = new Project()
    site = await publishTrip(project)
  })
  afterAll(() => project.remove())
  beforeEach(async () => {
    server = await startServer(project)
  })
  const home = (): string => `${site}?signaling=${server.url}`
  const person = (): Visitor => new Visitor(project.folder)

  /** Ann founds a room and fills it. Her page stays open. */
  async function found(): Promise<{ ann: Visitor; ben: Visitor; cy: Visitor; link: string }> {
    const ann = person()
    await enter(ann, home())
    await ann.page.evaluate(plan)
    return { ann, ben: person(), cy: person(), link: ann.page.url() }
  }

  it("a page dials its server and asks for the worker's second script before its other scripts have come", async () => {
    const ann = person()
    await ann.open('about:blank')
    const { page } = ann
    const begun = Promise.all([page.waitForEvent('websocket'), page.waitForRequest(/\/late-worker-source/)])
    let held = 0
    await page.route(/\/(worker-source|network)[^/]*$/, async (route) => {
      held += 1
      await begun
      await route.continue()
    })
    await Promise.all([begun, page.goto(home())])
    await page.waitForFunction(() => 'room' in window && room.status === 'ready')
    expect(held).toBe(2)
  })

  it('[X2] a first visit lists the box while its worker loads, and misses no visit of that time', async () => {
    const { ann, ben, link } = await found()
    await leave(ann)
    await ben.open('about:blank')
    const { page } = ben
    const held = new Promise<Route>((resolve) => void page.route(/\/worker-source/, resolve))
    let lists = 0
    page.on('response', (response) => {
      if (response.url().includes('comity-mailbox') && response.request().postData()?.includes('list')) lists += 1
    })
    await page.goto(link, { waitUntil: 'commit' })
    // The first list has begun before signaling's answer.
    await expect.poll(() => lists).toBe(2)
    await enter(ann, link)
    expect(await ann.page.evaluate(() => room.counter('tickets').add(1))).toBe(1)
    await leave(ann)
    await (await held).continue()
    await page.waitForFunction(() => 'room' in window)
    expect(await page.evaluate(() => room.counter('tickets').add(1))).toBe(2)
  })

  it('[X2] an invitation shows all kinds of data after all have left and the server was killed', async () => {
    const { ann, ben, link } = await found()
    await leave(ann)
    await server.kill()
    await server.start()
    await enter(ben, link)
    await ben.sees(planned)
    await ben.page.evaluate(() => room.ready)
  })

  it.skipIf(!firefox)('[X2] so does an invitation from Firefox, in Firefox and in Chromium', async () => {
    const browser = await launchFirefox(firefox?.path ?? '')
    onTestFinished(() => browser.close())
    const ann = await browser.newPage()
    await ann.goto(home())
    await expect.poll(() => ann.evaluate(() => 'room' in window)).toBe(true)
    await ann.evaluate(plan)
    await expect.poll(() => ann.evaluate(isSaved)).toBe(true)
    const link = await ann.evaluate(() => location.href)
    await ann.close()
    await server.kill()
    await server.start()
    // Another context has storage of its own.
    const ben = await (await browser.createBrowserContext()).newPage()
    await ben.goto(link)
    await expect.poll(() => ben.evaluate(() => document.body.textContent)).toContain(planned)
    await ben.close()
    const cy = person()
    await enter(cy, link)
    await cy.sees(planned)
  })

  it.skipIf(!firefox)(
    '[X11] Firefox sends a change of a large room, returns from its cache, and Chromium reads it',
    async () => {
      const browser = await launchFirefox(firefox?.path ?? '')
      onTestFinished(() => browser.close())
      const ann = await browser.newPage()
      const open = async (link: string) => {
        await ann.goto('about:blank')
        await ann.goto(link)
        await expect.poll(() => ann.evaluate(`'room' in window && ${isSaved}`)).toBe(true)
      }
      await open(home())
      const link = await ann.evaluate(() => location.href)
      await ann.evaluate(() => room.store.set('photo', crypto.getRandomValues(new Uint8Array(60_000))).then(() => {}))
      await expect.poll(() => ann.evaluate(isSaved)).toBe(true)
      // Counts the bytes of the mailbox's requests and answers.
      await ann.evaluateOnNewDocument(`{
      const send = fetch
      window.bytes = 0
      window.fetch = async (url, init) => {
        const response = await send(url, init)
        const { byteLength } = await response.clone().arrayBuffer()
        window.bytes += byteLength + (init.body.size ?? init.body.length)
        return response
      }
    }`)
      await open(link)
      await ann.evaluate(plan)
      await expect.poll(() => ann.evaluate(isSaved)).toBe(true)
      const bytes = Number(await ann.evaluate('bytes'))
      expect(bytes).toBeGreaterThan(0)
      expect(bytes).toBeLessThan(15_000)
      await ann.close()
      const cy = person()
      await enter(cy, link)
      await cy.sees(planned)
      expect(await cy.page.evaluate(async () => (await room.store.get<Uint8Array>('photo'))?.value.length)).toBe(60_000)
    },
  )

  it('[X3] three people who never meet count, take a seat, vote and play chess as in one room', async () => {
    const { ann, ben, cy, link } = await found()
    await leave(ann)
    const move = (turn: number, from: Square, to: Square): Action => ({ type: 'move', turn, from, to })
    const visits: [Visitor, Action | null][] = [
      [ben, { type: 'sit', name: 'Ben' }],
      [cy, null],
      [ann, move(0, 'e2', 'e4')],
      [ben, move(1, 'e7', 'e5')],
      [ann, move(2, 'g1', 'f3')],
      [cy, null],
    ]
    let last = { token: -1, phase: -1 }
    let moves: string[] = []
    for (const [before, [visitor, action]] of visits.entries()) {
      await enter(visitor, link)
      const { token, phase, plies, ...counts } = await visitor.page.evaluate(async (action) => {
        const read = (await room.store.get('visits'))?.value ?? 0
        await game.loaded
        if (action) await game.dispatch(action)
        return {
          read,
          token: Number(await room.locks.request('plan', (lock) => lock.token)),
          phase: (await room.barrier('vote', { parties: 1, count: 'users' }).wait()).phase,
          hasSeat: await room.store.compareAndSet('seat', { revision: 0 }, room.user),
          ticket: await room.counter('tickets').add(),
          sum: (await room.store.update<number>('visits', (count = 0) => count + 1)).value,
          plies: game.confirmed.plies.map(({ san }) => san),
        }
      }, action)
      expect(counts).toEqual({ read: before, hasSeat: before === 0, ticket: before + 1, sum: before + 1 })
      expect(token).toBeGreaterThan(last.token)
      expect(phase).toBeGreaterThan(last.phase)
      last = { token, phase }
      moves = plies
      await leave(visitor)
    }
    expect(moves).toEqual(['e4', 'e5', 'Nf3'])
  })

  it('[X13] Ann is told her number once the box has it, so Ben gets the next although her browser is killed at once', async () => {
    const { ann, ben, link } = await found()
    await reach(ann, 'saved')
    const context = ann.page.context()
    await ann.cutMailbox('fail')
    const hers = ann.page.evaluate(() => room.counter('invoices').add())
    let isTold = false
    void hers.then(() => (isTold = true))
    await ann.sees('unreachable')
    await ann.page.evaluate(() => room.store.set('title', 'Our tour'))
    expect(isTold).toBe(false)
    await context.unrouteAll()
    expect(await hers).toBe(1)
    expect(await ann.page.evaluate(() => room.counter('invoices').add())).toBe(2)
    await ann.kill()
    await enter(ben, link)
    expect(await ben.page.evaluate(() => room.counter('invoices').add())).toBe(3)
  })

  it('[X3] a guest that Ben has revoked stays out when Ann returns alone, and another gets in', async () => {
    const { ann, ben, cy, link } = await found()
    const invite = (): Promise<string> => ann.page.evaluate(() => guests.invite({ role: 'reader' }))
    const [revoked, valid] = [await invite(), await invite()]
    await leave(ann)
    await enter(ben, link)
    await ben.page.evaluate((ticket) => guests.revoke(ticket), revoked)
    await ben.close()
    // This guest already waits when Ann's page starts.
    await cy.open(`${home()}&ticket=${revoked}`)
    await enter(ann, link)
    await cy.sees('Refused: revoked')
    expect(await cy.page.locator('body').innerText()).not.toContain('Our trip')
    await cy.open(`${home()}&ticket=${valid}`)
    await cy.sees('Our trip')
  })

  it('[X4] a killed browser has delivered its work once "Saving…" has gone, and otherwise does at its next visit', async () => {
    const { ann, ben, link } = await found()
    await ann.page.waitForFunction(() => !document.body.textContent?.includes('Saving…'))
    await ann.kill()
    await enter(ben, link)
    await ben.sees(planned)
    await ben.page.evaluate(() => room.ready)

    // Ben's uploads hang, so the kill surely comes before his copy arrives.
    await ben.cutMailbox('hang')
    await ben.page.evaluate(() => room.store.set('title', 'Our tour'))
    await ben.sees('Saving…')
    await ben.kill()
    await enter(ann, link)
    expect(await ann.page.evaluate(() => room.store.get('title'))).toMatchObject({ value: 'Our trip' })
    await ann.page.evaluate(() => room.store.set('day', 'Monday'))
    await leave(ann)
    for (const visitor of [ben, ann]) {
      await enter(visitor, link)
      const read = () => Promise.all(['title', 'day'].map((key) => room.store.get(key)))
      expect(await visitor.page.evaluate(read)).toMatchObject([{ value: 'Our tour' }, { value: 'Monday' }])
      await leave(visitor)
    }
  })

  it('[X7] three saved bookings stay when Ann returns alone with a sentence that she has typed offline', async () => {
    const { ann, ben, cy, link } = await found()
    await reach(ann, 'saved')
    await server.kill()
    const sentence = 'Meet me at the station'
    await ann.page.evaluate(async (text) => {
      for (let typed = 1; typed <= text.length; typed++) await room.store.set('draft', text.slice(0, typed))
    }, sentence)
    await reach(ann, 'local')
    await ann.kill()
    await server.start()
    await enter(ben, link)
    await ben.page.evaluate(async () => {
      for (const start of [9, 10, 11]) await room.calendar('slots/').book({ start, end: start + 1 })
    })
    await reach(ben, 'saved')
    await ben.kill()
    await enter(ann, link)
    await reach(ann, 'saved')
    await leave(ann)
    await enter(cy, link)
    const seen = await cy.page.evaluate(async () => ({
      refusal: await room
        .calendar('slots/')
        .book({ start: 9, end: 10 })
        .catch(({ name }) => name),
      starts: (await room.calendar('slots/').list()).map(({ start }) => start),
      draft: (await room.store.get('draft'))?.value,
    }))
    expect(seen).toEqual({ refusal: 'ConflictError', starts: [9, 10, 11], draft: sentence })
  })

  it('[X7] 20 tickets stay when Ann sets a key offline, and reconnects while Ben is online', async () => {
    const { ann, ben, link } = await found()
    await reach(ann, 'saved')
    await server.kill()
    await ann.page.evaluate(() => room.store.set('day', 'Monday'))
    await reach(ann, 'local')
    await ann.closeLid()
    await server.start()
    await enter(ben, link)
    await ben.page.evaluate(async () => {
      for (let ticket = 0; ticket < 20; ticket++) await room.counter('tickets').add()
    })
    await reach(ben, 'saved')
    ann.mend()
    await reach(ann, 'saved')
    expect(await ann.page.evaluate(() => room.counter('tickets').add())).toBe(21)
    expect(await ben.page.evaluate(() => room.store.get('day'))).toMatchObject({ value: 'Monday' })
  })

  it('[X8] a tab says saving while a decision waits in another tab', async () => {
    const { ann, link } = await found()
    await reach(ann, 'saved')
    const other = await ann.page.context().newPage()
    await other.goto(link)
    await other.waitForFunction(() => 'saving' in window && saving.current.state === 'saved')
    await server.kill()
    await other.evaluate(() => room.store.set('title', 'Offline'))
    await other.waitForFunction(() => saving.current.state === 'local')
    await reach(ann, 'local')
    await other.evaluate(() => void room.store.compareAndSet('seat', { revision: 0 }, 'Ann'))
    await reach(ann, 'saving')
    await server.start()
    await reach(ann, 'saved')
    expect(await ann.page.evaluate(() => room.store.get('seat'))).toMatchObject({ value: 'Ann' })
  })

  it('[X8] the mark outlasts a killed browser, and the next visit sends no deleted password', async () => {
    const { ann, ben, link } = await found()
    const withOption = (name: string): string => link.replace('#', `&${name}=1#`)
    const tryLogout = async (): Promise<unknown> => {
      await ann.open(withOption('list'))
      return ann.page.evaluate(async (secret) => {
        const isUnsent = await hasUnsentWork('trip', { secret })
        const refusal = await forget('trip', { secret, ifSaved: true }).catch(({ name }) => name)
        const databases = (await indexedDB.databases()).filter(({ name }) => /^comity-(yjs|mailbox)/.test(name ?? ''))
        return [isUnsent, refusal, databases.length, await hasUnsentWork('trip', { secret })]
      }, new URL(link).hash.slice(1))
    }
    await ann.page.evaluate(() => note.insert(note.length, ' hunter2'))
    await reach(ann, 'saved')
    await ann.cutMailbox('fail')
    await ann.page.evaluate(() => {
      const images = note.doc?.getMap('images')
      for (let part = 0; part < 16; part++) images?.set(`${part}`, crypto.getRandomValues(new Uint8Array(65_536)))
      images?.clear()
      note.delete('Pack boots'.length, ' hunter2'.length)
      note.insert(note.length, ' and socks')
    })
    await reach(ann, 'local')
    await ann.kill()
    expect(await tryLogout()).toEqual([true, 'UnsentWorkError', 2, true])
    await enter(ann, withOption('bare'))
    await reach(ann, 'saved')
    await ann.close()
    expect(await tryLogout()).toEqual([false, undefined, 0, false])

    await enter(ben, withOption('bare'))
    const exported = await ben.page.evaluate(async () => new TextDecoder('latin1').decode(await room.export()))
    expect([exported.includes(' and socks'), exported.includes('hunter2')]).toEqual([true, false])
    expect(exported.length).toBeLessThan(20_000)
  })

  it('[X2] two who arrive at once have one history and one holder, as newcomers and on their return', async () => {
    const { ann, ben, cy, link } = await found()
    await leave(ann)
    for (const visitor of [ben, cy]) await visitor.open('about:blank')
    for (let round = 0; round < (isThorough ? 6 : 2); round++) {
      const race = async (visitor: Visitor) => {
        await enter(visitor, link)
        return visitor.page.evaluate(async () => ({
          holds: (await room.locks.acquire('plan', { ifAvailable: true })) !== null,
          ticket: await room.counter('tickets').add(),
        }))
      }
      const results = await Promise.all([ben, cy].map(race))
      expect(results.filter(({ holds }) => holds)).toHaveLength(1)
      expect(new Set(results.map(({ ticket }) => ticket))).toEqual(new Set([2 * round + 1, 2 * round + 2]))
      for (const visitor of [ben, cy]) await leave(visitor)
    }
  })

  it('[X2][X4] three work on through an outage of 20 s, a newcomer right after it gets no held lock, and the copy follows', async () => {
    const { ann, ben, cy, link } = await found()
    const [dan, eve] = [person(), person()]
    for (const visitor of [ben, cy]) await enter(visitor, link)
    await dan.open('about:blank')
    await meet(ann, ben, cy)
    await ann.page.evaluate(async () => void Object.assign(window, { held: await room.locks.acquire('plan') }))
    /** The lower quartile of the times for a lock with a write, ms. A busy machine moves it less than the median. */
    const measure = (): Promise<number> =>
      ben.page.evaluate(async () => {
        const times: number[] = []
        for (let turn = 0; turn < 40; turn++) {
          const start = performance.now()
          await room.locks.request('turn', (fence) => room.store.set('turn', turn, { fence }))
          times.push(performance.now() - start)
        }
        return times.sort((a, b) => a - b)[10] ?? Number.NaN
      })
    const before = await measure()

    await server.kill()
    // So long that the pages dial only rarely by its end.
    const outage = pass(20_000)
    const during = await measure()
    console.log(`a lock with a write: ${before.toFixed(1)} ms with the server, ${during.toFixed(1)} ms without`)
    expect(during / before).toBeLessThan(4)
    await cy.page.evaluate(() => room.store.set('title', 'Our tour'))
    for (const visitor of [ann, ben, cy]) {
      await visitor.sees('Work: local, unreachable')
      await expect(visitor.page.getByText('Saving…')).toBeHidden()
    }
    await outage
    await server.start()

    await enter(dan, link)
    expect(await dan.page.evaluate(() => room.locks.acquire('plan', { ifAvailable: true }).then(Boolean))).toBe(false)
    await cy.page.waitForFunction(isSaved)
    for (const visitor of [ann, ben, cy]) await visitor.sees('Work: saved, fine')
    expect(await ann.page.evaluate(() => held.state)).toBe('held')
    await Promise.all([ann, ben, cy, dan].map((visitor) => visitor.kill()))
    await enter(eve, link)
    await eve.sees('Our tour / Rome')
  })
})
