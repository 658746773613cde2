/** `comity/react` in real browsers, under Next's server components, in Testing Library, and in a user's types. */
import { ours } from './project.js'
import type { Tool } from './table.js'
import { compile, resolutions } from './types.js'

/** The app of `app/main.js` with hooks: each page takes five turns. */
const tally = `'use client'
import { RoomProvider, useLock, useObservable, useRoom } from 'comity/react'
import { useEffect, useState } from 'react'

function Turn({ want, onDone }) {
  const { store } = useRoom()
  const { hold } = useLock('tally', { want })
  useEffect(() => {
    if (hold) store.get('tally').then((now) => store.set('tally', (now?.value ?? 0) + 1, { fence: hold })).then(onDone)
  }, [hold])
  return null
}

function Turns() {
  const room = useRoom()
  const pages = useObservable(room.members, (members) => members.length)
  const tally = useObservable(room.store.observe('tally'), (entry) => entry?.value)
  const [turn, setTurn] = useState(0)
  useEffect(() => {
    document.title = tally ? 'tally ' + tally : 'joined'
  }, [tally])
  return <Turn key={turn} want={pages === 3 && turn < 5} onDone={() => setTurn(turn + 1)} />
}

export function Tally() {
  const signaling = new URLSearchParams(globalThis.location?.search).get('signaling') ?? []
  return <RoomProvider name="tally" options={{ signaling }} fallback="Opening"><Turns /></RoomProvider>
}
`

const main = `import { StrictMode } from 'react'
import { createRoot } from 'react-dom/client'
import { Tally } from './tally.jsx'

createRoot(document.body.appendChild(document.createElement('div'))).render(<StrictMode><Tally /></StrictMode>)
`

const unitTest = `import { act, render, screen } from '@testing-library/react'
import { RoomProvider, useVariable } from 'comity/react'
import { createNetwork } from 'comity/testing'
import { createElement as h } from 'react'

test('a title of another page is shown, without a warning of React', async () => {
  const complain = vi.spyOn(console, 'error')
  const network = createNetwork()
  network.page().install()
  const title = (await network.page().join('r')).variable('title')
  await title.set('first')
  render(h(RoomProvider, { name: 'r' }, h(() => useVariable('title', { initial: '' })[0])))
  await screen.findByText('first', {}, { timeout: 60_000 })
  await act(() => Promise.all([title.set('second'), network.settle()]))
  screen.getByText('second')
  await network.close()
  expect(complain).not.toHaveBeenCalled()
}, 120_000)
`

const typed = `import { RoomProvider, useRoom, useVariable } from 'comity/react'

interface Person { name: string }
declare module 'comity/react' {
  interface Register { state: Person; presence: { cursor: number } }
}

export const name: string | undefined = useRoom().members.current[0]?.state?.name
useRoom().presence.declare({ cursor: 1 })
// @ts-expect-error
useRoom().presence.declare({ cursor: 'a' })
RoomProvider({ name: 'r', options: { state: { name: 'Ada' } } })
// @ts-expect-error
RoomProvider({ name: 'r', options: { state: 1 } })
// @ts-expect-error
RoomProvider({ name: 'r', room: useRoom() })
void useVariable('count', { initial: 0 })[1]((now) => now + 1)
`

export const react18: Tool = {
  packages: [
    ...['react@18.3.1', 'react-dom@18.3.1', '@types/react@18.3.12'],
    ...['@testing-library/react@16.3.0', '@testing-library/dom@10.4.1', 'vitest@4.1.12', 'jsdom@29.1.1'],
  ],
  async check(project, share) {
    project.write('tally.jsx', tally)
    project.write('main.jsx', main)
    // Not minified, so that React is in its development mode, in which StrictMode runs effects twice.
    const options = ['--bundle', '--splitting', '--format=esm', '--jsx=automatic', '--outdir=dist']
    await project.run(ours('esbuild'), 'main.jsx', ...options)
    project.write('dist/index.html', project.read('index.html'))
    await share(await project.serve('dist'))
    project.write('title.test.js', unitTest)
    await project.run(project.own('vitest'), 'run', '--globals', '--environment', 'jsdom')
    await compile(project, ours('tsc'), 'typed.ts', typed, {
      ...resolutions.bundler,
      lib: ['ES2022', 'DOM'],
      types: [],
    })
  },
}

/** A server component renders the provider itself, which needs the entry's `'use client'`. */
const serverPage = `import { RoomProvider } from 'comity/react'
import { Tally } from '../tally.jsx'

export default function Page() {
  return <><RoomProvider name="other" fallback="Opening">Open</RoomProvider><Tally /></>
}
`

export const nextApp: Tool = {
  packages: ['next@16.5.2', 'react@19.3.1', 'react-dom@19.3.1'],
  async check(project, share) {
    project.write('next.config.js', `export default { output: 'export' }\n`)
    project.write('tally.jsx', tally)
    project.write('app/layout.js', 'export default ({ children }) => <html><body>{children}</body></html>\n')
    project.write('app/page.js', serverPage)
    await project.run(project.own('next'), 'build')
    await share(await project.serve('out'))
  },
}
