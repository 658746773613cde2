/** People who are not online together, with the installed package, its server as a process, and profiles on disk. */
import process from 'node:process'
import type { Route } from '@playwright/test'
import { afterAll, beforeAll, beforeEach, describe, it, onTestFinished } from 'vitest'
import type { Text } from 'yjs'
import { findFirefox } from '../../scripts/firefox.js'
import type { forget as forgetRoom, Observable, Room } from '../../src/index.js'
import type { hasUnsentWork as hasUnsent, SavingStatus } from '../../src/mailbox/index.js'
import type { Replicated } from '../../src/reducer/index.js'
import { launchFirefox } from '../browser/firefox.js'
import { isThorough } from '../thorough.js'
import { expect } from '../tools/desk.js'
import { Project } from '../tools/project.js'
import { publishTrip, startServer } from './trip-app.js'
import { Visitor } from './visitors.js'

// The globals of a member's page.
declare const room: Room
declare const game: Replicated<string, string>
declare const note: Text
declare const saving: Observable<SavingStatus>
declare const forget: typeof forgetRoom
declare const hasUnsentWork: typeof hasUnsent

const firefox = findFirefox()
const isSaved = "room.unsaved.current === 0 && box.current.state === 'current'"
/** What a page shows after `plan`. */
const planned = 'Our trip / Rome / Ann / Pack boots'

async function plan(): Promise<void> {
  note.insert(0, 'Pack boots')
  await Promise.all([room.store.set('title', 'Our trip'), room.variable('place').set('Rome'), game.dispatch('Ann')])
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

describe.skipIf(process.platform === 'win32')('a room with a mailbox', { timeout: 300_000 }, () => {
  let project: Project
  let site: string
  let signaling: string
  beforeAll(async () => {
    project = new Project()
    site = await publishTrip(project)
  })
  afterAll(() => project.remove())
  beforeEach(async () => {
    signaling = await startServer(project)
  })
  const home = (): string => `${site}?signaling=${signaling}`
  const person = (): Visitor => new Visitor(project.folder)

  /** Ann founds a room and fills it. Her page stays open. */
  async function found(): Promise<{ ann: Visitor; ben: Visitor; link: string }> {
    const ann = person()
    await enter(ann, home())
    await ann.page.evaluate(plan)
    return { ann, ben: person(), link: ann.page.url() }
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

  it.runIf(firefox && isThorough)(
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
    await ann.cutMailbox()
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
})
