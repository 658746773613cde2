/** The app in jsdom, under StrictMode, in real rooms in memory. Ann uses the app, and Ben's page calls the room directly. */
import {
  act,
  cleanup,
  configure,
  createEvent,
  fireEvent,
  render,
  screen,
  waitFor,
  within,
} from '@testing-library/react'
import { type Barrier, createSecret, type Room } from 'comity'
import { openRoom } from 'comity/app'
import { createNetwork, type TestNetwork, type TestPage } from 'comity/testing'
import { ComityProvider } from 'comity/yjs'
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { Doc, type Text } from 'yjs'
import { App, listNotes } from './app'

// The time-out is for a busy machine, ms.
configure({ reactStrictMode: true, asyncUtilTimeout: 30_000 })
// CodeMirror measures text, and jsdom has no layout.
Range.prototype.getClientRects = () => [] as unknown as DOMRectList

declare const jsdom: { window: Window }
let network: TestNetwork
let annsPage: TestPage

beforeEach(() => {
  network = createNetwork()
  annsPage = network.page('ann')
  annsPage.install()
  // From Node 25 on, Node's own localStorage hides that of jsdom.
  vi.stubGlobal('localStorage', jsdom.window.localStorage)
  localStorage.clear()
  vi.spyOn(window, 'confirm').mockReturnValue(true)
})

afterEach(async () => {
  cleanup()
  vi.restoreAllMocks()
  await network.close()
})

function visit(address: string): void {
  history.replaceState(null, '', address)
  render(<App notes={listNotes()} />)
}

let pressedAt = 0

/** `after` is the time since the last press, ms. */
async function press(name: string, after = 1_000): Promise<void> {
  const button = await screen.findByText(name, { selector: 'button' })
  pressedAt += after
  fireEvent(button, Object.defineProperty(createEvent.click(button), 'timeStamp', { value: pressedAt }))
}

function textOf(room: Room): Text {
  const { doc } = new ComityProvider(room, 'note', new Doc())
  onTestFinished(() => doc.destroy())
  return doc.getText('text')
}

/** Queries for the bar, which is in a shadow root. */
async function bar(): Promise<ReturnType<typeof within>> {
  await waitFor(() => expect(document.querySelector('[data-comity-bar]')).not.toBeNull())
  return within(document.querySelector('[data-comity-bar]')?.shadowRoot?.querySelector('section') as HTMLElement)
}

const title = (): HTMLInputElement => screen.getByLabelText('Title')
const readiness = (): string | null | undefined => document.querySelector('.ready output')?.textContent
const typeTitle = (value: string): boolean => fireEvent.change(title(), { target: { value } })

async function giveName(): Promise<void> {
  const field: HTMLInputElement = await (await bar()).findByLabelText('Your name')
  field.value = 'Ann'
  fireEvent.submit(field.form as HTMLFormElement)
}

async function showsNote(): Promise<void> {
  await screen.findByLabelText('Text')
  await waitFor(() => expect(title().readOnly).toBe(false))
}

async function enter(name: string, secret: string, page = network.page(name)): Promise<Room> {
  page.install()
  const room = await openRoom('note', { secret, user: name, bar: false, askName: () => ({ name }) })
  annsPage.install()
  return room
}

/** Ben makes a note, and Ann opens its link. */
async function meet(): Promise<{ ben: Room; secret: string }> {
  const secret = await createSecret('note')
  const ben = await enter('Ben', secret)
  visit(`/#${secret}`)
  await giveName()
  await showsNote()
  await act(network.settle)
  return { ben, secret }
}

test('a new note has a link that lets another person in', async () => {
  visit('/')
  await press('New note')
  await giveName()
  await showsNote()
  await act(() => network.advance(5_000))

  const ben = await enter('<b>Ben</b>', location.hash.slice(1))
  textOf(ben).insert(0, 'Milk and eggs')
  await screen.findByText('Milk and eggs')
  await ben.locks.acquire('title')
  await screen.findByText('<b>Ben</b> is renaming.')
})

test('a link that is cut says so', async () => {
  visit(`/#${(await createSecret('note')).slice(0, -1)}`)
  await (await bar()).findByText(/This invite link is incomplete/)
})

test('a visitor gets the note while its author is away, and renames it', async () => {
  const secret = await createSecret('note')
  const ben = await enter('Ben', secret)
  await ben.store.set('title', 'Groceries')
  textOf(ben).insert(0, 'Milk and eggs')
  await network.advance(5_000)
  await ben.leave()

  visit(`/#${secret}`)
  await giveName()
  await screen.findByText('Milk and eggs')
  await screen.findByDisplayValue('Groceries')
  typeTitle('Groceries for Sunday')
  fireEvent.blur(title())
  await act(() => network.advance(20_000))
  expect(await (await enter('Eve', secret)).store.get('title')).toMatchObject({ value: 'Groceries for Sunday' })
})

test('the title takes no typing before it has loaded', async () => {
  const { ben, secret } = await meet()
  await ben.store.set('title', 'Groceries')
  await screen.findByDisplayValue('Groceries')
  cleanup()
  await act(() => network.advance(10_000))

  const shown = new Set<string>()
  const observer = new MutationObserver(() => {
    const field = screen.queryByLabelText<HTMLInputElement>('Title')
    if (field) shown.add(field.readOnly ? 'read-only' : field.value)
  })
  observer.observe(document.body, { subtree: true, childList: true, attributes: true })
  onTestFinished(() => observer.disconnect())
  visit(`/#${secret}`)
  await showsNote()
  expect([...shown]).toEqual(['read-only', 'Groceries'])
})

test('a person who is offline renames the note, and keeps her title when another one has replaced it', async () => {
  const { ben } = await meet()
  network.goOffline('ann')
  await act(() => network.advance(20_000))
  typeTitle('By Ann')
  fireEvent.blur(title())
  await act(() => network.advance(5_000))
  expect(title().value).toBe('By Ann')

  await ben.store.set('title', 'By Ben')
  await network.advance(5_000)
  network.goOnline('ann')
  await act(() => network.advance(30_000))
  await screen.findByDisplayValue('By Ben')
  fireEvent.click(await (await bar()).findByText('Use the unsaved value'))
  await waitFor(async () => expect(await ben.store.get('title')).toMatchObject({ value: 'By Ann' }))
})

test('one person at a time renames the note', async () => {
  const { ben } = await meet()
  const lock = await ben.locks.acquire('title')
  await screen.findByText('Ben is renaming.')
  expect(title().readOnly).toBe(true)
  await lock.release()

  await showsNote()
  act(() => title().focus())
  typeTitle('Groceries')
  await act(network.settle)
  expect(await ben.locks.acquire('title', { ifAvailable: true })).toBeNull()
  fireEvent.keyDown(title(), { key: 'Enter' })
  expect(await ben.locks.request('title', () => ben.store.get('title'))).toMatchObject({ value: 'Groceries' })
})

test('a typed title outlives a lost lock', async () => {
  const { ben } = await meet()
  typeTitle('Draft')
  await act(() => network.advance(2_000))
  await act(() => ben.locks.request('title', { steal: true }, () => {}))
  await showsNote()
  expect(title().value).toBe('Draft')
  expect(await ben.store.get('title')).toMatchObject({ value: 'Draft' })
})

test('each of 20 reactions arrives, in both directions', async () => {
  const { ben } = await meet()
  const heard: unknown[] = []
  ben.channel('reactions').listen((emoji) => heard.push(emoji))
  await act(network.settle)
  for (let i = 0; i < 20; i++) await press('❤️')
  await waitFor(() => expect(heard).toEqual(Array(20).fill('❤️')))
  for (let i = 0; i < 20; i++) void ben.channel('reactions').send('😀')
  await waitFor(() => expect(screen.getAllByText('😀 Ben')).toHaveLength(20))
})

/** Takes a place at the ready check, as the app does. */
async function readyCheckOf(room: Room): Promise<Barrier> {
  const barrier = room.barrier('ready', { parties: 1, lasting: true })
  await barrier.join()
  await act(network.settle)
  return barrier
}

test('the ready check passes with all, can be taken back, and does not wait for a person who left', async () => {
  const { ben } = await meet()
  const check = await readyCheckOf(ben)
  await press('Ready')
  await screen.findByText('1 of 2 ready')
  await check.wait()
  await screen.findByText('✓ Ready: Ann, Ben')

  await press('Ready')
  await screen.findByText('1 of 2 ready')
  await press('Ready')
  await act(network.settle)
  expect(readiness()).toBe('')

  await press('Ready')
  await screen.findByText('1 of 2 ready')
  await ben.leave()
  await screen.findByText('✓ Ready: Ann')
})

test('the ready check waits for a person who reloads, and not for one whose tab stays closed', async () => {
  const { ben, secret } = await meet()
  await ben.leave()
  async function openTab(): Promise<TestPage> {
    const tab = network.page('Ben')
    await readyCheckOf(await enter('Ben', secret, tab))
    return tab
  }
  const tab = await openTab()
  await press('Ready')
  await screen.findByText('1 of 2 ready')
  tab.close()
  await act(() => network.advance(2_000))
  expect(readiness()).toBe('1 of 2 ready')
  const again = await openTab()
  await act(() => network.advance(70_000))
  expect(readiness()).toBe('1 of 2 ready')
  again.close()
  await act(() => network.advance(15_000))
  expect(readiness()).toBe('✓ Ready: Ann')
})

test('a person who is ready stays so through her reload, and can take it back then', async () => {
  const { ben, secret } = await meet()
  await readyCheckOf(ben)
  await press('Ready')
  await screen.findByText('1 of 2 ready')
  cleanup()
  await act(() => network.advance(10_000))
  visit(`/#${secret}`)
  await screen.findByRole('button', { name: 'Ready', pressed: true })
  await act(network.settle)
  await press('Ready')
  await act(network.settle)
  expect(readiness()).toBe('')
})

test('the ready check counts a person with two tabs once, and a double tap once', async () => {
  const { ben, secret } = await meet()
  const checks = [await readyCheckOf(ben), await readyCheckOf(await enter('Ben', secret))]
  const ready = checks.map((check) => check.wait())
  await screen.findByText('1 of 2 ready')
  await press('Ready')
  await screen.findByText('✓ Ready: Ann, Ben')
  await Promise.all(ready)
  await press('Ready', 400)
  await act(network.settle)
  expect(readiness()).toBe('✓ Ready: Ann, Ben')
})

test('"All notes" stays in the page, which sends the last typing', async () => {
  const { ben } = await meet()
  typeTitle('Groceries')
  const link = screen.getByText('All notes')
  // jsdom cannot load a new page, as any other address would make a browser do.
  expect(link.getAttribute('href')).toMatch(/^#/)
  fireEvent.click(link)
  await screen.findByText('Your notes')
  await waitFor(async () => expect(await ben.store.get('title')).toMatchObject({ value: 'Groceries' }))
})

test('notes with one title have their dates, and Remove names its note', async () => {
  onTestFinished(() => void vi.useRealTimers())
  const notes = listNotes()
  for (const second of [10, 20]) {
    vi.setSystemTime(new Date(2027, 0, 5, 9, 30, second))
    await notes.create()
  }
  vi.useRealTimers()
  visit('/')
  const rows = await screen.findAllByRole('listitem')
  const dates = rows.map((row) => row.querySelector('time')?.textContent)
  expect(dates).toEqual([expect.stringMatching(/2027.*30.20/), expect.stringMatching(/2027.*30.10/)])
  vi.mocked(confirm).mockReturnValue(false)
  fireEvent.click(within(rows[1] as HTMLElement).getByRole('button'))
  expect(confirm).toHaveBeenCalledWith(expect.stringContaining(`“Untitled”, last opened ${dates[1]},`))
})

test('a backup restores title and text as a new note, and another file is refused', async () => {
  const { ben, secret } = await meet()
  await ben.store.set('title', 'Groceries')
  textOf(ben).insert(0, 'Milk and eggs')
  await screen.findByDisplayValue('Groceries')
  await screen.findByText('Milk and eggs')
  vi.spyOn(HTMLAnchorElement.prototype, 'click').mockImplementation(() => {})
  const download = vi.spyOn(URL, 'createObjectURL').mockReturnValue('blob:backup')
  await press('Back up')
  await waitFor(() => expect(download).toHaveBeenCalled())

  cleanup()
  visit('/')
  const restore = (file: unknown) =>
    fireEvent.change(screen.getByLabelText('Restore a backup'), { target: { files: [file] } })
  restore(new Blob(['a letter']))
  await screen.findByText(/no backup of a note/)
  restore(download.mock.calls[0]?.[0])
  await screen.findByDisplayValue('Groceries')
  await screen.findByText('Milk and eggs')
  expect(location.hash).not.toContain(secret)
})

test('a person makes a note where localStorage is null', async () => {
  vi.stubGlobal('localStorage', null)
  onTestFinished(() => void vi.unstubAllGlobals())
  visit('/')
  await press('New note')
  await giveName()
  await showsNote()
})

test('removing a note deletes it from this browser, unless another tab has it open', async () => {
  const { ben, secret } = await meet()
  await ben.store.set('title', 'Groceries')
  await screen.findByDisplayValue('Groceries')
  const otherTab = await network.page('ann').join('note', { secret })
  location.hash = ''
  await screen.findByText('Groceries', { selector: 'a' })
  await act(() => network.advance(10_000))
  await press('Remove')
  await screen.findByText(/has the room open/)
  await otherTab.leave()
  await act(() => network.advance(3_000))

  await press('Remove')
  await waitFor(() => expect(screen.queryByText('Groceries')).toBeNull())
  network.goOffline('ann')
  const again = await annsPage.join('note', { secret, create: false, until: 'local', onWaiting() {} })
  const titles: unknown[] = []
  again.store.observe('title').subscribe((found) => titles.push(found))
  await network.advance(5_000)
  expect(titles).toEqual([])
  expect(again.members.current.filter(({ self }) => !self)).toEqual([])
})
