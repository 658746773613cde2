/** A board of cards in the React starter, written as a front-end developer writes it first, and what three people do on it. */
import type { Page } from '@playwright/test'
import { freePort } from '../../scripts/port.js'
import { atDesk, expect } from '../tools/desk.js'
import type { Project } from '../tools/project.js'

/** Takes the place of `src/main.tsx`. */
export const boardSource = `
import { createSecret } from 'comity'
import { RoomProvider, useLock, useObservable, useReplicated, useRoom, useVariable } from 'comity/react'
import { StrictMode, useEffect, useLayoutEffect, useRef, useState } from 'react'
import { createRoot } from 'react-dom/client'
import { meeting, name } from './room.ts'

const create = !location.hash
if (create) history.replaceState(null, '', '#' + (await createSecret(name)))
const secret = location.hash.slice(1)
const options = { secret, create, signaling: meeting.servers, warnOfUnsaved: true }
const me = new URLSearchParams(location.search).get('me')
const until = 'synced'
const increment = (count = 0) => count + 1
const useKey = (key) => useObservable(useRoom().store.observe(key))?.value

function Cards() {
  const { store } = useRoom()
  const order = useKey('order') ?? []
  const cards = useObservable(store.observeAll('card/'))
  if (order.length !== cards.size) reportError(new Error('a torn board'))
  const key = 'card/' + order.length
  const add = () => store.transact({ then: [{ set: 'order', value: [...order, key] }, { set: key, value: 'new' }] })
  return <section><p id="cards">{order.map((key) => cards.get(key).value).join()}</p><button onClick={add}>Add</button></section>
}

function useSave(hold, draft, effect) {
  const { store } = useRoom()
  effect(() => () => {
    const text = draft.current
    if (hold && text) store.update('card/0', () => text, { fence: hold })
  }, [hold])
}

function Saver({ hold, draft, effect }) {
  useSave(hold, draft, effect)
}

function Editor({ layout }) {
  const { hold, state } = useLock('card/0', { want: true })
  const draft = useRef('')
  const text = useKey('card/0')
  useSave(layout === 'same' && hold, draft, useEffect)
  if (!hold) return <p>In line</p>
  return <>
    <input id="draft" defaultValue={text} readOnly={state !== 'held'} onChange={({ target }) => { draft.current = target.value }} />
    {layout !== 'same' && <Saver hold={hold} draft={draft} effect={layout === 'layout' ? useLayoutEffect : useEffect} />}
  </>
}

function Field({ name }) {
  const { presence } = useRoom()
  useEffect(() => presence.update({ [name]: me }), [presence])
}

function Board({ goAway }) {
  const room = useRoom()
  const [layout, setLayout] = useState(null)
  const [hasDialog, setDialog] = useState(false)
  const [names, setNames, isLoaded] = useVariable('names', { initial: [], until })
  const moves = useReplicated('moves', { initial: 0, reduce: increment })
  const fields = useObservable(room.presence, (all) => [...all.values()].flatMap(Object.keys).sort().join())
  if (isLoaded && me !== 'Ann' && names.length === 0) reportError(new Error('a filled list is drawn as empty'))
  useEffect(() => void setNames((all) => (all.includes(me) ? all : [...all, me])), [])
  const like = () => room.store.update('likes', increment)
  const warns = () => !dispatchEvent(new Event('beforeunload', { cancelable: true }))
  window.probe = async () => [warns(), ...(await Promise.all([like().then(warns), warns()])).reverse()]
  return <>
    <p id="names">{names.join()}</p><p id="likes">{useKey('likes')}</p><p id="fields">{fields}</p>
    <p id="moves">{moves.current}</p><p id="unsaved">{useObservable(room.unsaved)}</p>
    <Field name="cursor" />
    <Cards />
    {layout && <Editor layout={layout} />}
    {['same', 'child', 'layout'].map((one) => <button key={one} onClick={() => setLayout(one)}>{one}</button>)}
    <button onClick={() => setLayout(null)}>Close</button>
    <button onClick={goAway}>Away</button>
    <button onClick={() => moves.dispatch(1).catch(console.warn)}>Move</button>
    <button onClick={() => { [1, 2, 3, 4, 5].map(like); moves.dispatch(1); goAway() }}>Like and go</button>
    <button onClick={() => setDialog(!hasDialog)}>Dialog</button>
    {hasDialog && <RoomProvider name={name} options={options}><Field name="dialog" /></RoomProvider>}
  </>
}

function App() {
  const [isAway, setAway] = useState(false)
  if (isAway) return <button onClick={() => setAway(false)}>Back</button>
  return <RoomProvider name={name} options={options}><Board goAway={() => setAway(true)} /></RoomProvider>
}

createRoot(document.querySelector('main')).render(<StrictMode><App /></StrictMode>)
`

export function press(page: Page, name: string): Promise<void> {
  return page.getByRole('button', { name, exact: true }).click()
}

/** Rejects if a write is lost, or a page has drawn a wrong state or had an uncaught error. */
export async function playBoard(url: string, ann: Page, ben: Page, cy: Page): Promise<void> {
  const pages = [ann, ben, cy]
  const errors: string[] = []
  for (const page of pages) page.on('pageerror', ({ message }) => errors.push(message))
  const allShow = async (id: string, text: string, among = pages): Promise<void> => {
    for (const page of among)
      await expect.poll(async () => errors[0] ?? page.locator(`#${id}`).textContent()).toBe(text)
  }
  await ann.goto(`${url}?me=Ann`)
  await allShow('names', 'Ann', [ann])
  await ben.goto(ann.url().replace('Ann', 'Ben'))
  await allShow('names', 'Ann,Ben', [ann, ben])
  await cy.goto(ann.url().replace('Ann', 'Cy'))
  await allShow('names', 'Ann,Ben,Cy')

  for (const [i, page] of [...pages, ...pages].entries()) {
    await press(page, 'Add')
    await allShow('cards', `new${',new'.repeat(i)}`)
  }

  for (const layout of ['same', 'child', 'layout']) {
    for (const exit of ['Close', 'Away']) {
      await allShow('names', 'Ann,Ben,Cy')
      await press(ben, layout)
      await ben.locator('#draft').fill(`${layout} ${exit}`)
      await press(cy, layout)
      await press(ben, exit)
      // The field keeps the text that the card had at the grant.
      expect(await cy.locator('#draft').inputValue()).toBe(`${layout} ${exit}`)
      await press(cy, 'Close')
      if (exit === 'Away') await press(ben, 'Back')
    }
  }

  await press(cy, 'Like and go')
  await allShow('likes', '5', [ann, ben])
  await allShow('moves', '1', [ann, ben])

  await press(ben, 'Dialog')
  await allShow('fields', 'cursor,cursor,dialog', [ann])
  await press(ben, 'Dialog')
  await allShow('fields', 'cursor,cursor', [ann])

  await allShow('unsaved', '0', [ann])
  expect(await ann.evaluate('probe()'), 'warns before, during and after a write').toEqual([false, true, false])
  await press(cy, 'Back')
  await allShow('cards', `layout Away${',new'.repeat(5)}`)
  expect(errors).toEqual([])
}

/** With the starter's development server, under which StrictMode runs each effect twice. */
export async function playBoardAtDesk(app: Project): Promise<void> {
  app.write('src/main.tsx', boardSource)
  await atDesk(app.folder, async ({ a, b, start }) => {
    const { url } = await start('run', 'dev', '--', '--host', '127.0.0.1', '--port', String(await freePort()))
    await playBoard(url, a, b, (await a.context().browser()?.newPage()) as Page)
  })
}
