/** A backend with versions, and people whose tabs have its records open, in virtual time. */
import { onTestFinished } from 'vitest'
import type { DraftState, Listed } from '../app/drafts.js'
import { ObservableValue } from '../client/observable.js'
import { planWitnessedTrip } from '../mailbox/test-trip.js'
import type { Clock } from '../shared/instant.js'
import { peoplePrefix } from '../shared/people.js'
import { createRecords } from './records.js'
import type { Surroundings } from './surroundings.js'
import { loginOf } from './test-login.js'
import type { RecordId, RecordsOptions, RecordVersion } from './types.js'
import type { Values } from './values.js'

export const acme = { name: 'Acme', phone: '111', credit: 100, notes: 'One.\nTwo.\nThree.', fax: null }

/** A failed call as an app's client throws it. */
export function httpError(status: number, message = `status ${status}`): Error {
  return Object.assign(new Error(message), { status })
}

/** A form that has only its values. */
export class TestForm {
  values: Record<string, unknown> = {}
  /** How often the record has replaced the values. */
  sets = 0
  readonly #listeners = new Set<() => void>()

  get = (): Values => this.values
  set = (values: Values): void => {
    this.sets += 1
    this.type(values, {})
  }
  subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  type(changes: Values, over = this.values): void {
    this.values = { ...over, ...changes }
    for (const listener of this.#listeners) listener()
  }
}

export interface Browser {
  readonly texts: Map<string, string>
  /** What `texts` has on the disk. The browser writes it when a page flushes a key, and else 5 s late. */
  readonly disk: Map<string, string>
  readonly windows: Set<EventTarget>
  /** The end of the last holder of each of the browser's own locks. */
  readonly locks: Map<string, Promise<unknown>>
  /** The window that has each claim. */
  readonly claims: Map<string, EventTarget>
  isOffline: boolean
  /** The account of its cookie. */
  session: string | null
}

export interface TabOptions extends Partial<RecordsOptions<Values>> {
  /** Default: the person's own. */
  browser?: string
  /** The page learns its person, and gets its room, only after this. */
  late?: Promise<unknown>
  /** True: the page has `login: true`, and its requests have the browser's cookie. */
  hasLogin?: boolean
}

export async function planOffice(start: Values = acme) {
  const trip = await planWitnessedTrip()
  const { world } = trip.doubles
  const browsers = new Map<string, Browser>()
  const sleep = (ms: number) => new Promise<void>((resolve) => world.after(ms, 'backend', resolve))

  const database = {
    rows: new Map<string, { values: Values; version: number }>([['1', { values: start, version: 1 }]]),
    /** Each write, in order. */
    writes: [] as { by: string; id: string; before: Values; values: Values }[],
    loads: 0,
    /** One way of a request, ms. */
    latency: (): number => 30,
    /** Runs when a request arrives, and may throw or delay it. */
    before: (_call: 'load' | 'save' | 'create', _by: string, _values?: Values): unknown => undefined,
    /** Runs after a write, and may throw or delay its answer. */
    after: (_by: string): unknown => undefined,
    /** `faulty`: the hook throws. `silent`: Comity's server is away. */
    identify: 'works' as 'works' | 'faulty' | 'silent',
    lastId: 100,
    normalise: (values: Values): Values => values,
    get values(): Values {
      return this.rows.get('1')?.values ?? {}
    },
    /** A write of the backend itself, of which no page hears. */
    job(changes: Values, by = 'job', id = '1') {
      const { values: before, version } = this.rows.get(id) ?? { values: {}, version: 0 }
      const row = { values: { ...before, ...changes }, version: version + 1 }
      this.rows.set(id, row)
      this.writes.push({ by, id, before, values: row.values })
      return row
    },
  }

  function browserOf(name: string): Browser {
    if (!browsers.has(name))
      browsers.set(name, {
        texts: new Map(),
        disk: new Map(),
        windows: new Set(),
        locks: new Map(),
        claims: new Map(),
        isOffline: false,
        session: name,
      })
    return browsers.get(name) as Browser
  }

  /** Opens a tab, and does not wait for its room. */
  async function tab(user: string, { browser: browserName = user, late, hasLogin, ...options }: TabOptions = {}) {
    const browser = browserOf(browserName)
    const { page, room } = await trip.open(browserName, { user })
    room
      .variables(peoplePrefix)
      .get(user)
      .set(user.toUpperCase())
      .catch(() => {})
    const events = new EventTarget()
    const death = new Promise((resolve) => events.addEventListener('end', resolve))
    let isDead = false
    browser.windows.add(events)
    const clock: Clock = {
      now: () => ({ monotonic: world.now, wall: world.now }),
      after: (ms, run) => world.after(ms, 'records', () => void (isDead || run())),
    }
    const toDisk = (key: string): void => {
      const text = browser.texts.get(key)
      if (text === undefined) browser.disk.delete(key)
      else browser.disk.set(key, text)
    }
    const surroundings: Surroundings = {
      clock,
      events,
      texts: {
        keys: () => [...browser.texts.keys()],
        read: (key) => browser.texts.get(key) ?? null,
        isStored: () => true,
        async flush(key) {
          if (!isDead) toDisk(key)
          return true
        },
        write(key, text) {
          if (isDead) return
          world.after(5_000, 'disk', () => toDisk(key))
          if (text === null) browser.texts.delete(key)
          else browser.texts.set(key, text)
          for (const other of browser.windows)
            if (other !== events)
              world.after(1, 'storage', () => void other.dispatchEvent(Object.assign(new Event('storage'), { key })))
        },
      },
      exclusively(name, run) {
        const before = browser.locks.get(name) ?? Promise.resolve()
        const result = before.then(run)
        browser.locks.set(
          name,
          before.then(() => Promise.race([result.catch(() => {}), death])),
        )
        return result
      },
      async claim(name, signal) {
        if (browser.windows.has(browser.claims.get(name) as EventTarget)) return false
        if (!signal.aborted) browser.claims.set(name, events)
        signal.addEventListener('abort', () => browser.claims.get(name) === events && browser.claims.delete(name))
        return true
      },
    }

    async function travel(): Promise<void> {
      await sleep(database.latency())
      if (browser.isOffline) throw new TypeError('Failed to fetch')
    }

    async function request<T>(handle: (by: string | null) => Promise<T>): Promise<T> {
      const cookie = hasLogin ? browser.session : user
      if (isDead) await new Promise(() => {})
      try {
        await travel()
        const [result] = await Promise.allSettled([handle(cookie)])
        await travel()
        if (result.status === 'rejected') throw result.reason
        return structuredClone(result.value)
      } finally {
        if (isDead) await new Promise(() => {})
      }
    }

    /** Eve works for another company. */
    const call = <T>(
      name: 'load' | 'save' | 'create',
      values: Values | undefined,
      handle: (by: string) => Promise<T>,
    ) =>
      request(async (by) => {
        await database.before(name, `${by}`, values)
        if (!by || (by === 'eve' && name !== 'create')) throw httpError(by ? 404 : 401)
        return handle(by)
      })
    async function write(id: RecordId, values: Values, by: string) {
      const row = database.job(database.normalise(values), by, `${id}`)
      await database.after(by)
      return { ...row, id }
    }
    function load(id: RecordId) {
      database.loads += 1
      return call('load', undefined, async () => database.rows.get(`${id}`) ?? Promise.reject(httpError(404)))
    }
    const save = (id: RecordId, values: Values, version: RecordVersion) =>
      call('save', values, async (by) => {
        if (database.rows.get(`${id}`)?.version !== version) throw httpError(database.rows.has(`${id}`) ? 409 : 404)
        return write(id, values, by)
      })
    const create = (values: Values) => call('create', values, (by) => write(++database.lastId, values, by))

    const state = new ObservableValue<DraftState>('present')
    const join = () => page.join('trip', { ...trip.joining(browserName), user })
    const identify = () =>
      request(async (by) => {
        if (database.identify === 'works') return by
        throw database.identify
      })
    const login = hasLogin ? loginOf(surroundings, identify, room, join) : undefined
    const place = login?.place ?? { user, prefix: `${user}/`, state, confirm: async () => 'yes' as const, changed() {} }
    const known = Promise.resolve(late)
    const records = createRecords(
      login ? new Promise(() => {}) : known.then(() => room),
      known.then(() => place),
      'customer',
      { load, save, create, ...options },
      surroundings,
    )
    onTestFinished(records.close)

    function open(id: RecordId = 1, blank: Values = {}) {
      const form = Object.assign(new TestForm(), { values: blank })
      const record = records.open(id, form)
      return { form, record, type: (changes: Values) => form.type(changes), save: () => trip.done(record.save()) }
    }

    function end(how: 'close' | 'crash'): void {
      isDead = true
      browser.windows.delete(events)
      events.dispatchEvent(new Event('end'))
      page[how]()
      records.close()
    }

    /** She comes back to this tab. */
    function show(): void {
      for (const other of browser.windows) if (other !== events) other.dispatchEvent(new Event('blur'))
      for (const type of ['visibilitychange', 'focus']) events.dispatchEvent(new Event(type))
    }

    /** What a bar lists, by the key of each draft. */
    function listed(): Record<string, Listed> {
      const all = [...browser.texts].filter(([key]) => key.includes(hasLogin ? `"${user}"]/` : `${user}/`))
      const rows = all.map(([key, text]) => [key.split('/').at(-1), JSON.parse(text).listed])
      return Object.fromEntries(rows.filter(([, one]) => one && (one.from ?? 0) <= world.now))
    }

    const logOut = () => login?.logOut()
    return { page, room, records, events, browser, texts: browser.texts, open, end, show, listed, logOut }
  }

  /** A tab whose form shows the record, and whose room is ready. */
  async function desk(user: string, options?: TabOptions) {
    const one = await tab(user, options)
    const opened = one.open()
    await trip.until(() => opened.record.current.status !== 'loading' && one.room.locks.observe('any').current.isLive)
    await trip.network.advance(500)
    return { ...one, ...opened }
  }

  function setOffline(name: string, isOffline: boolean): void {
    const browser = browserOf(name)
    browser.isOffline = isOffline
    trip.network[isOffline ? 'goOffline' : 'goOnline'](name)
    if (!isOffline) for (const events of browser.windows) events.dispatchEvent(new Event('online'))
  }

  /** The system kills the browser, whose tabs the caller has ended. */
  function kill(name: string): void {
    const { texts, disk } = browserOf(name)
    texts.clear()
    for (const [key, text] of disk) texts.set(key, text)
  }

  return {
    ...trip,
    database,
    browserOf,
    kill,
    sleep,
    tab,
    desk,
    setOffline,
    pass: (ms: number) => trip.network.advance(ms),
  }
}
