/** A person at an app in jsdom, with a backend in the same page and a room that never opens. */
import { createRequire } from 'node:module'
import { expect, onTestFinished } from 'vitest'
import type { DraftState } from '../app/drafts.js'
import { ObservableValue } from '../client/observable.js'
import { eventually } from '../react/test-render.js'
import { createTurns } from '../shared/in-turn.js'
import { createRecords } from './records.js'
import { ofBrowser, type Surroundings } from './surroundings.js'
import type { App, Layout, Mount, Values } from './test-apps.js'

const scheduler = createRequire(import.meta.filename)('scheduler')

/** Her next action, or an answer from the network, comes in a task of its own, when React has rendered. */
export async function nextTask(): Promise<void> {
  const timer = () => new Promise((resolve) => setTimeout(resolve))
  await timer()
  await new Promise((resolve) => scheduler.unstable_scheduleCallback(scheduler.unstable_IdlePriority, resolve))
  // React's effects may have run in that same task.
  await timer()
}

export const refusal = (status: number) => Object.assign(new Error(`status ${status}`), { status })

export function backendOf(start: Values) {
  async function travel(): Promise<void> {
    await nextTask()
    if (backend.isOffline) throw new TypeError('Failed to fetch')
  }
  const backend = {
    values: start,
    version: 1,
    /** The values of each request that was applied. */
    writes: [] as Values[],
    isOffline: false,
    /** Run before and after a write, and may throw or wait. */
    before: (_values: Values): unknown => undefined,
    after: (): unknown => undefined,
    tidy: (values: Values): Values => values,
    lastId: 100,
    /** A write of a colleague or a job. */
    job(changes: Values): void {
      backend.values = { ...backend.values, ...changes }
      backend.version += 1
    },
    async load() {
      await travel()
      return structuredClone({ values: backend.values, version: backend.version })
    },
    async save(_id: unknown, sent: Values, version: unknown) {
      await travel()
      await backend.before(sent)
      if (version !== backend.version) throw refusal(409)
      const contacts = (sent['contacts'] as Values[] | undefined)?.map((row) => ({
        ...row,
        id: row['id'] || ++backend.lastId,
      }))
      backend.writes.push(sent)
      backend.values = backend.tidy({ ...sent, ...(contacts && { contacts }) })
      const answer = structuredClone({ values: backend.values, version: ++backend.version })
      await backend.after()
      return answer
    },
    /** The next write passes, and its answer is lost. */
    loseAnswer(meanwhile = (): unknown => undefined): void {
      backend.after = () => {
        backend.after = () => {}
        meanwhile()
        throw new TypeError('Failed to fetch')
      }
    },
    /** The next write passes, and its answer waits until the result is called. */
    holdAnswer(): () => void {
      const held = new AbortController()
      backend.after = () => held.signal.aborted || new Promise((go) => held.signal.addEventListener('abort', go))
      return () => held.abort()
    },
  }
  return backend
}

/** The records of a new page of hers. */
export function recordsFor(backend: Pick<ReturnType<typeof backendOf>, 'load' | 'save'>) {
  const state = new ObservableValue<DraftState>('present')
  const place = { user: 'ann', prefix: 'ann/', state, confirm: async () => 'yes' as const, changed() {} }
  let isOpen = true
  /** A page that has gone gets no answer. */
  const whileOpen = <T>(answer: Promise<T>) => answer.finally(() => isOpen || new Promise(() => {}))
  const calls = {
    load: () => whileOpen(backend.load()),
    save: (id: unknown, values: Values, version: unknown) => whileOpen(backend.save(id, values, version)),
    create: async (values: Values) => ({ id: 1, ...(await whileOpen(backend.save(1, values, 1))) }),
  }
  // Node's own locks would outlast a page that has gone.
  const inTurn = createTurns()
  const surroundings: Surroundings = { ...ofBrowser(), exclusively: (_, run) => inTurn(run) }
  const all = createRecords(new Promise(() => {}), Promise.resolve(place), 'customer', calls, surroundings)
  const records = {
    ...all,
    state,
    close() {
      isOpen = false
      all.close()
    },
  }
  onTestFinished(() => {
    records.close()
    localStorage.clear()
  })
  return records
}

const fire = (target: Element, type: string) =>
  target.dispatchEvent(new Event(type, { bubbles: true, cancelable: true }))

/** Acts in the page as a person does. A test writes a name with dots, also if the form has brackets. */
export const person = {
  control(name: string, at = 0): HTMLInputElement {
    const nameOf = (one: Element) => `${one.getAttribute('name') ?? one.getAttribute('data-name')}`
    const all = [...document.querySelectorAll<HTMLInputElement>('input,textarea,select')]
    const found = all.filter((one) => [nameOf(one), nameOf(one).replace(/\[(\w+)\]/g, '.$1')].includes(name))[at]
    if (!found) throw new Error(`the form has no ${name}`)
    return found
  },
  async focus(name: string, at = 0): Promise<void> {
    const control = person.control(name, at)
    fire(control, 'pointerdown')
    control.focus()
    if (control.selectionStart !== null) control.setSelectionRange(control.value.length, control.value.length)
    control.click()
    await nextTask()
  },
  /** Replaces the text of the control that has the focus. jsdom has no half-typed numbers, so `isBad` stands for one. */
  async enter(text: string, { isBad = false, caret = text.length } = {}): Promise<void> {
    const control = document.activeElement as HTMLInputElement
    for (const type of ['keydown', 'beforeinput']) fire(control, type)
    Reflect.set(Object.getPrototypeOf(control), 'value', text, control)
    if (control.selectionStart !== null) control.setSelectionRange(caret, caret)
    if (isBad)
      Object.defineProperty(control, 'validity', { configurable: true, get: () => ({ badInput: !control.value }) })
    else Reflect.deleteProperty(control, 'validity')
    fire(control, 'input')
    await nextTask()
  },
  /** Types at the caret, wherever the focus is. */
  async type(text: string): Promise<void> {
    const control = document.activeElement as HTMLInputElement
    if (typeof control.selectionStart !== 'number') return
    fire(control, 'keydown')
    const [old, at] = [control.value, control.selectionStart]
    await person.enter(old.slice(0, at) + text + old.slice(at), { caret: at + text.length })
  },
  async set(name: string, text: string, at = 0): Promise<void> {
    await person.focus(name, at)
    await person.enter(text)
  },
  async click(target: HTMLElement): Promise<void> {
    fire(target, 'pointerdown')
    target.focus()
    target.click()
    await nextTask()
  },
  async press(label: string, at = 0): Promise<void> {
    const banner = document.querySelector('[data-comity-banner]')?.shadowRoot
    const all = () => [...document.querySelectorAll('button'), ...(banner?.querySelectorAll('button') ?? [])]
    await eventually(() => expect(all().map(({ textContent }) => textContent)).toContain(label))
    await person.click(all().filter(({ textContent }) => textContent === label)[at] as HTMLElement)
  },
  /** Her tab is shown again, so the page loads the record. */
  async comeBack(): Promise<void> {
    dispatchEvent(new Event('online'))
    for (let task = 0; task < 3; task++) await nextTask()
  },
}

export async function planDesk(mount: Mount, start: Values, layout: Layout) {
  const backend = backendOf(start)
  const outcomes: Promise<unknown>[] = []
  const saving = async (outcome: Promise<unknown>) => {
    outcomes.push(outcome.catch((error: Error) => error.message))
    await outcomes.at(-1)
  }
  let [records, element, app] = [recordsFor(backend), document.createElement('div'), undefined as App | undefined]
  function leave(): void {
    app?.end()
    app = undefined
    element.remove()
  }
  onTestFinished(leave)

  /** `cached`: what the app puts into the form as soon as it has drawn it. */
  async function open(changes: Partial<Layout> = {}, cached?: Values): Promise<void> {
    leave()
    await nextTask()
    element = document.body.appendChild(document.createElement('div'))
    const asNew = { ...records, open: (_: unknown, form: never) => records.open('new', form) }
    app = mount({
      ...layout,
      ...changes,
      element,
      records: layout.isNew ? (asNew as never) : records,
      data: cached ?? backend.values,
      saving,
    })
    if (cached) app.fill(cached)
    await eventually(() => expect(app?.record.status).not.toBe('loading'))
    await nextTask()
  }
  await open()

  /** Submits as the Enter key does, so the focus stays. The result waits for the outcome. */
  async function submit(): Promise<() => Promise<unknown>> {
    const count = outcomes.length
    fire(document.activeElement as Element, 'keydown')
    element.querySelector('form')?.requestSubmit()
    await eventually(() => expect(outcomes.length).toBe(count + 1))
    return async () => {
      const outcome = await outcomes[count]
      await nextTask()
      await nextTask()
      return outcome
    }
  }

  return {
    ...person,
    backend,
    open,
    submit,
    get app() {
      return app as App
    },
    save: async () => (await submit())(),
    /** The browser gets another login, or hers again. */
    async setLogin(state: DraftState): Promise<void> {
      records.state.set(state)
      await nextTask()
    },
    /** The app's query answers with the record, or with other data. */
    async refetch(data = backend.values): Promise<void> {
      await nextTask()
      app?.fill(structuredClone(data))
      // React renders for the data and for the reset. React Hook Form doubles a row that is removed before those effects.
      for (let render = 0; render < 3; render++) await nextTask()
    },
    async reload(changes?: Partial<Layout>, cached?: Values): Promise<void> {
      leave()
      records.close()
      records = recordsFor(backend)
      await open(changes, cached)
    },
    shows: (name: string, text: string) => eventually(() => expect(person.control(name).value).toBe(text)),
    becomes: (state: Partial<Record<keyof App['record'], unknown>>) =>
      eventually(() => expect(app?.record).toMatchObject(state)),
  }
}
