/** A browser's window for `openRoom`, on pages of `comity/testing`. One window at a time has the globals. */
import { createRequire } from 'node:module'
import { expect, onTestFinished, vi } from 'vitest'
import type { Room } from '../client/room.js'
import { planTrip } from '../mailbox/test-trip.js'
import { type OpenRoomOptions, openRoom } from './index.js'

const { JSDOM } = createRequire(import.meta.url)('jsdom') as typeof import('jsdom')

const newStorage = (): Storage => new JSDOM('', { url: 'https://app.test' }).window.localStorage

/** A storage that the browser refuses to the page. */
export const blockedStorage = new Proxy({} as Storage, {
  get() {
    throw new DOMException('denied', 'SecurityError')
  },
})

export interface Storages {
  localStorage: Storage
  sessionStorage: Storage
}

/** Gives the globals an empty page at that address. `pass` lets time go by after each step of the person. */
export function openWindow(url: string, pass: () => Promise<unknown>, storages?: Partial<Storages>) {
  const { window } = new JSDOM('', { url: 'https://app.test' })
  const { document, CSSStyleSheet, MutationObserver, getComputedStyle } = window
  // jsdom has the element without its methods.
  Object.assign(window.HTMLDialogElement.prototype, {
    showModal(this: HTMLDialogElement): void {
      this.open = true
    },
    close(this: HTMLDialogElement): void {
      this.open = false
      this.dispatchEvent(new window.Event('close'))
    },
  })
  const [events, navigator] = [new EventTarget(), { onLine: true }]
  const location = Object.assign(new URL(url, 'https://app.test'), { reload: vi.fn(), replace: vi.fn() })
  const history = {
    state: null as unknown,
    replaceState(state: unknown, _title: string, href: string): void {
      history.state = state
      location.href = new URL(href, location).href
    },
  }
  const addEventListener = events.addEventListener.bind(events)
  const kept = { localStorage: newStorage(), sessionStorage: newStorage(), ...storages }
  const globals = {
    document,
    CSSStyleSheet,
    MutationObserver,
    getComputedStyle,
    location,
    history,
    navigator,
    addEventListener,
    ...kept,
  }
  for (const [name, value] of Object.entries(globals)) vi.stubGlobal(name, value)

  const bar = () => document.querySelector('[data-comity-bar]')?.shadowRoot
  const all = (selector: string) => [...(bar()?.querySelectorAll<HTMLElement>(`${selector}:not([hidden])`) ?? [])]
  const texts = (selector: string) => all(selector).flatMap(({ textContent }) => textContent || [])
  return {
    ...globals,
    bar,
    texts,
    status: () => texts('.status')[0],
    async press(label: string, { clicks = 1, index = 0 } = {}): Promise<void> {
      const button = all('button').filter(({ textContent }) => textContent === label)[index]
      const click = new window.MouseEvent('click', { detail: clicks, bubbles: true })
      ;(button ?? expect.fail(`no button ${label} among ${texts('button')}`)).dispatchEvent(click)
      await pass()
    },
    type(label: string, value: string): void {
      const input = all('label').find(({ textContent }) => textContent === label)?.firstElementChild
      Object.assign(input ?? expect.fail(`no field ${label}`), { value })
    },
    setAnchor(hash: string): void {
      location.hash = hash
      events.dispatchEvent(new Event('hashchange'))
    },
    /** A router's link. This window lacks the Navigation API, so the page sees only the click. */
    followRoute(href: string): void {
      events.dispatchEvent(new Event('click'))
      history.replaceState({}, '', href)
    },
    dispatch: (event: Event): boolean => events.dispatchEvent(event),
    setOnline(onLine: boolean): void {
      navigator.onLine = onLine
      events.dispatchEvent(new Event(onLine ? 'online' : 'offline'))
    },
  }
}

export type TestWindow = ReturnType<typeof openWindow>

/** WebCrypto checks a secret in real time, and virtual time would run past that. */
export function stopTimeForSecrets(network: { advance(ms: number): Promise<void> }): void {
  const spies = [vi.spyOn(crypto.subtle, 'importKey'), vi.spyOn(crypto.subtle, 'deriveBits')]
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore()
  })
  const advance = network.advance.bind(network)
  const takeCalls = () => spies.flatMap(({ mock }) => mock.results.splice(0).map(({ value }) => value))
  network.advance = async (ms) => {
    for (let calls = takeCalls(); calls.length > 0; calls = takeCalls()) {
      await Promise.allSettled(calls)
      await new Promise(setImmediate)
    }
    return advance(ms)
  }
}

/** People who open the room "trip" by `openRoom`. Each browser keeps its `localStorage`. */
export async function planVisits() {
  // This runs after the network has closed, whose rooms still tell their bars.
  onTestFinished(() => void vi.unstubAllGlobals())
  const trip = await planTrip()
  const { network, done, until } = trip
  stopTimeForSecrets(network)
  const locals = new Map<string, Storage>()
  const storageOf = (browser: string) =>
    locals.get(browser) ?? (locals.set(browser, newStorage()).get(browser) as Storage)

  /** A new page of that browser, which has not called `openRoom` yet. */
  function load(browser: string, url = '/', storages?: Partial<Storages>) {
    const page = network.page(browser)
    page.install()
    const window = openWindow(url, () => network.advance(1_000), { localStorage: storageOf(browser), ...storages })
    const shows = (text: string) =>
      until(() => window.status() === text).catch(() => expect(window.status()).toBe(text))
    const close = (): Promise<void> => {
      page.close()
      return network.advance(3_000)
    }
    return { ...window, page, shows, close }
  }

  async function open(browser: string, url?: string, options?: OpenRoomOptions, storages?: Partial<Storages>) {
    const tab = load(browser, url, storages)
    const room: Room = await done(openRoom('trip', options))
    return { ...tab, room }
  }

  /** Opens the room with `askName`, and waits for the question. */
  async function beAsked(browser: string, url?: string, options?: OpenRoomOptions, storages?: Partial<Storages>) {
    const tab = load(browser, url, storages)
    const opening = openRoom('trip', { askName: true, ...options })
    await until(() => tab.texts('button').includes('Join'))
    // The room's names come after the field.
    await network.advance(5_000)
    return { ...tab, opening }
  }

  /** Opens the room, and gives that name. */
  async function openAs(name: string, browser: string, url?: string, options?: OpenRoomOptions) {
    const tab = await beAsked(browser, url, options)
    tab.type('Your name', name)
    await tab.press('Join')
    return { ...tab, room: await done(tab.opening) }
  }

  return { ...trip, link: `/#invite=${trip.secret}`, storageOf, load, open, beAsked, openAs }
}
