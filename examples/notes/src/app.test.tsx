/** The app in jsdom, under StrictMode, in real rooms in memory. Ann uses the app, and Ben's page calls the room directly. */
import { act, cleanup, configure, fireEvent, render, screen, waitFor } from '@testing-library/react'
import { createSecret, type Room } from 'comity'
import { createNetwork, type TestNetwork, type TestPage } from 'comity/testing'
import { ComityProvider } from 'comity/yjs'
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { Doc, type Text } from 'yjs'
import { App } from './app'
import { roomName } from './room'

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
  localStorage.setItem('name', 'Ann')
  vi.spyOn(window, 'confirm').mockReturnValue(true)
})

afterEach(async () => {
  cleanup()
  vi.restoreAllMocks()
  await network.close()
})

function visit(address: string): void {
  history.replaceState(null, '', address)
  render(<App />)
}

async function press(name: string): Promise<void> {
  fireEvent.click(await screen.findByText(name, { selector: 'button' }))
}

function textOf(room: Room): Text {
  const { doc } = new ComityProvider(room, 'note', new Doc())
  onTestFinished(() => doc.destroy())
  return doc.getText('text')
}

async function enter(name: string, secret: string): Promise<Room> {
  const room = await network.page(name).join(roomName, { secret })
  room.presence.declare({ name })
  return room
}

/** Ben makes a note, and Ann opens its link. */
async function meet(): Promise<{ ben: Room; secret: string }> {
  const secret = await createSecret(roomName)
  const ben = await enter('Ben', secret)
  visit(`/?note#${secret}`)
  await screen.findByText('Ben')
  await act(network.settle)
  return { ben, secret }
}

test('a new note has a link that lets another person in', async () => {
  localStorage.clear()
  visit('/')
  fireEvent.change(screen.getByLabelText('Your name'), { target: { value: 'Ann' } })
  await press('Continue')
  await press('New note')
  await screen.findByText('Ann (you)')

  const ben = await enter('<b>Ben</b>', location.hash.slice(1))
  textOf(ben).insert(0, 'Milk and eggs')
  await screen.findByText('Milk and eggs')
  await screen.findByText('<b>Ben</b>')
})

test.each([0, 39])('a link that is cut after %i digits says so', async (length) => {
  vi.spyOn(console, 'error').mockImplementation(() => {})
  visit(`/?note#${(await createSecret(roomName)).slice(0, length)}`)
  await screen.findByText('This link is incomplete')
})

test('a lone visitor is told why the page waits, until a member comes', async () => {
  const secret = await createSecret(roomName)
  visit(`/?note#${secret}`)
  await screen.findByText('Ann (you)')
  await act(() => network.advance(15_000))
  await screen.findByText(/Waiting for a person who has this note/)
  await enter('Ben', secret)
  await waitFor(() => expect(screen.queryByText(/Waiting for a person/)).toBeNull())
})

test('a person who is cut off can go on alone, and is told of a title that another one has replaced', async () => {
  const { ben, secret } = await meet()
  await enter('Eve', secret)
  await act(network.settle)
  network.partition(['ann'])
  await act(() => network.advance(20_000))
  await press('Rename')
  await screen.findByText(/Too few of the others are online/)
  await press('Go on without them')
  fireEvent.change(await screen.findByLabelText('Title'), { target: { value: 'By Ann' } })
  await press('Save')
  await screen.findByText('By Ann')

  await ben.store.set('title', 'By Ben')
  network.heal()
  await act(() => network.advance(20_000))
  await screen.findByText('By Ben')
  await screen.findByText(/Your title “By Ann” was replaced/)
  await press('OK')
  await waitFor(() => expect(screen.queryByText(/was replaced/)).toBeNull())
})

test('one person at a time renames the note', async () => {
  const { ben } = await meet()
  const lock = await ben.locks.acquire('title')
  await screen.findByText(/Ben is renaming/)
  await press('Rename')
  await screen.findByText(/You are in line/)
  await lock.release()

  await screen.findByText('Save')
  fireEvent.change(await screen.findByLabelText('Title'), { target: { value: 'Groceries' } })
  expect(await ben.locks.acquire('title', { ifAvailable: true })).toBeNull()
  await press('Save')
  await screen.findByText('Groceries')
  expect(await ben.locks.request('title', () => ben.store.get('title'))).toMatchObject({ value: 'Groceries' })
})

test('a title that is typed before the lock has come is kept', async () => {
  const { ben } = await meet()
  const lock = await ben.locks.acquire('title')
  await press('Rename')
  expect(document.activeElement).toBe(screen.getByLabelText('Title'))
  fireEvent.change(screen.getByLabelText('Title'), { target: { value: 'Early' } })
  await lock.release()
  await press('Save')
  await screen.findByText('Early', { selector: 'h1' })
})

test('a draft of the title outlives a lost lock', async () => {
  const { ben } = await meet()
  await press('Rename')
  await screen.findByText('Save')
  fireEvent.change(await screen.findByLabelText('Title'), { target: { value: 'Draft' } })
  await ben.locks.request('title', { steal: true }, () => {})
  await press('The lock was lost. Ask again')
  await press('Save')
  await screen.findByText('Draft', { selector: 'h1' })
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

test('the ready check passes with all, fails after its time, and does not wait for a person who left', async () => {
  const { ben } = await meet()
  await press('Ready')
  await screen.findByText('1 of 2 ready')
  await ben.barrier('ready/2', { parties: 2, count: 'users' }).wait()
  await screen.findByText('✓ All are ready')

  await press('Ready')
  await screen.findByText('1 of 2 ready')
  await act(() => network.advance(61_000))
  await screen.findByText('Not all were ready in time')

  await press('Ready')
  await screen.findByText('1 of 2 ready')
  await ben.leave()
  await screen.findByText('✓ All are ready')
})

test('the ready check counts a person with two tabs once', async () => {
  const { ben, secret } = await meet()
  const again = await network.page().join(roomName, { secret, user: ben.user })
  const ready = [ben, again].map((tab) => tab.barrier('ready/2', { parties: 2, count: 'users' }).wait())
  await act(network.settle)
  await screen.findByText('1 of 2 ready')
  await press('Ready')
  await screen.findByText('✓ All are ready')
  await Promise.all(ready)
})

test('a backup restores title and text as a new note, and another file is refused', async () => {
  const { ben, secret } = await meet()
  await ben.store.set('title', 'Groceries')
  textOf(ben).insert(0, 'Milk and eggs')
  await screen.findByText('Groceries')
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
  await screen.findByText('Groceries')
  await screen.findByText('Milk and eggs')
  expect(location.hash).not.toContain(secret)
})

test('a person logs in and out where localStorage is null', async () => {
  vi.stubGlobal('localStorage', null)
  onTestFinished(() => void vi.unstubAllGlobals())
  visit('/')
  fireEvent.change(screen.getByLabelText('Your name'), { target: { value: 'Ann' } })
  await press('Continue')
  await press('New note')
  await screen.findByText('Ann (you)')

  await press('Log out')
  await screen.findByLabelText('Your name')
  expect(location.hash).toBe('')
})

test('logging out deletes the note from this browser, unless another tab has it open', async () => {
  const { ben, secret } = await meet()
  await ben.store.set('title', 'Groceries')
  const otherTab = await network.page('ann').join(roomName, { secret })
  await press('Log out')
  await screen.findByText(/another tab of this browser has the room open/)
  await otherTab.leave()
  await act(() => network.advance(3_000))
  await press('Back to the note')
  await screen.findByText('Groceries')

  await press('Log out')
  await screen.findByLabelText('Your name')
  expect([location.search, location.hash, localStorage.length]).toEqual(['', '', 0])
  network.partition(['ann'])
  const again = await annsPage.join(roomName, { secret, create: false, until: 'local', onWaiting() {} })
  const titles: unknown[] = []
  again.store.observe('title').subscribe((found) => titles.push(found))
  await network.advance(5_000)
  expect(titles).toEqual([])
  expect(again.members.current.filter(({ self }) => !self)).toEqual([])
})
