/** Apps on React Router and Vue Router, in one build. `globalThis.variant` says which of them a browser gets. */
import { blockOf } from '../recipes/blocks.js'
import type { Project } from '../tools/project.js'

export const routers = ['react history', 'react hash', 'vue history', 'vue hash'] as const
export type Router = (typeof routers)[number]

/** Throws if the manual no longer has that text. */
function changed(text: string, changes: Record<string, string>): string {
  return Object.entries(changes).reduce((sum, [old, next]) => {
    if (!sum.includes(old)) throw new Error(`the sample lacks ${old}`)
    return sum.replaceAll(old, next)
  }, text)
}

/** The guide's app, under StrictMode. The changes for a hash router are those that the guide names. */
function reactBoards(isHash: boolean): string {
  const text = changed(blockOf('docs/guide/router.md', 'BrowserRouter').text, {
    '{ useEffect }': '{ StrictMode, useEffect }',
    '<BrowserRouter>': '<StrictMode><BrowserRouter>',
    '</BrowserRouter>': '</BrowserRouter></StrictMode>',
  })
  if (!isHash) return text
  return changed(text, {
    BrowserRouter: 'HashRouter',
    '`/board#': '`#/board/',
    'path="/board"': 'path="/board/:invite"',
    'useLocation().hash': 'useParams().invite',
    useLocation: 'useParams',
    'to={link}': 'to={link.slice(1)}',
    '.create()).link': '.create()).link.slice(1)',
  })
}

/** The same app on the reference's composable. */
function vueBoards(isHash: boolean): string {
  const composable = blockOf('docs/reference/app.md', 'shallowRef').text
  return `${isHash ? changed(composable, { '`/board#': '`#/board/' }) : composable}
import { nameRoom } from 'comity/app'
import { createApp, h, onUnmounted } from 'vue'
import { createRouter, createWebHashHistory, createWebHistory, RouterLink, RouterView, useRoute } from 'vue-router'

function use(source) {
  const value = shallowRef(source.current)
  onUnmounted(source.subscribe((next) => { value.value = next }))
  return value
}
const to = (link) => link.replace(/^#/, '')
const Boards = { setup() {
  const boards = use(rooms)
  return () => [
    h('h1', 'Your boards'),
    h('ul', boards.value.map(({ link, title, hasUnsentWork }) =>
      h('li', [h(RouterLink, { to: to(link) }, () => title || 'Untitled'), hasUnsentWork ? ' (not sent yet)' : '']))),
    h('button', { onClick: async () => router.push(to((await rooms.create()).link)) }, 'New board'),
  ]
} }
const Board = { props: ['room'], setup({ room }) {
  const variable = room.variable('title', { initial: '' })
  const [title, cards] = [use(variable), use(room.store.observeAll('card/'))]
  onUnmounted(variable.subscribe((text) => nameRoom(room, text)))
  function onSubmit(event) {
    event.preventDefault()
    room.store.set('card/' + Date.now(), event.target.card.value).catch(console.error)
  }
  return () => [
    h('label', ['Title ', h('input', { value: title.value, onInput: (event) => variable.set(event.target.value) })]),
    h('ul', [...(cards.value?.values() ?? [])].map(({ value }) => h('li', value))),
    h('form', { onSubmit }, [h('label', ['Card ', h('input', { name: 'card' })]), h('button', 'Add')]),
  ]
} }
const BoardPage = { setup() {
  const route = useRoute()
  const room = useOpenRoom(() => ${isHash ? 'route.params.invite' : 'route.hash'})
  return () => [h(RouterLink, { to: '/' }, () => 'All boards'), room.value && h(Board, { room: room.value })]
} }
const router = createRouter({
  history: ${isHash ? 'createWebHashHistory' : 'createWebHistory'}(),
  routes: [{ path: '/', component: Boards }, { path: '${isHash ? '/board/:invite' : '/board'}', component: BoardPage }],
})
createApp(RouterView).use(router).mount(document.body.appendChild(document.createElement('main')))
`
}

/** A note in the one room of all routes. `goTo` is the router's own call. */
const note = `
const input = Object.assign(document.createElement('input'), { ariaLabel: 'Note', disabled: true })
document.body.append(input)
input.onchange = () => room.store.set('note', input.value)
room.store.observe('note').subscribe((found) => {
  if (input.disabled || found) input.value = found?.value ?? ''
  input.disabled = false
})
`

/** The router starts before the room. */
function reactNote(isHash: boolean): string {
  return `
import { openRoom } from 'comity/app'
import { createRoot } from 'react-dom/client'
import { createBrowserRouter, createHashRouter, Link, RouterProvider } from 'react-router'

${isHash ? blockOf('docs/guide/router.md', 'location.hash').text.match(/^if .*/m)?.[0] : ''}
const page = (name) => <><h1>{name}</h1><Link to="/about">About</Link> <a href="#507f1f77bcf86cd799439011">Card</a></>
const router = ${isHash ? 'createHashRouter' : 'createBrowserRouter'}([{ path: '/', element: page('Home') }, { path: '/about', element: page('About') }])
createRoot(document.body.appendChild(document.createElement('main'))).render(<RouterProvider router={router} />)
globalThis.goTo = (to) => router.navigate(to)
const room = await openRoom('notes')
${note}`
}

/** The router reads the address before `openRoom` changes it, and puts that back afterwards. It lacks the guide's line. */
function vueNote(isHash: boolean): string {
  return `
import { openRoom } from 'comity/app'
import { createApp, h } from 'vue'
import { createRouter, createWebHashHistory, createWebHistory, RouterLink, RouterView } from 'vue-router'

const page = (name) => ({ render: () => [h('h1', name), h(RouterLink, { to: '/about' }, () => 'About'), h('a', { href: '#507f1f77bcf86cd799439011' }, 'Card')] })
const router = createRouter({
  history: ${isHash ? 'createWebHashHistory' : 'createWebHistory'}(),
  routes: [{ path: '/', component: page('Home') }, { path: '/about', component: page('About') }],
})
globalThis.goTo = (to) => router.push(to)
const room = await openRoom('notes')
createApp(RouterView).use(router).mount(document.body.appendChild(document.createElement('main')))
${note}`
}

/** Writes the apps `ROUTER boards` and `ROUTER note`. */
export function writeRouterApps(app: Project): void {
  const loaders = routers.flatMap((router) => {
    const [isReact, isHash] = [router.startsWith('react'), router.endsWith('hash')]
    const sources = {
      boards: (isReact ? reactBoards : vueBoards)(isHash),
      note: (isReact ? reactNote : vueNote)(isHash),
    }
    return Object.entries(sources).map(([kind, source]) => {
      const file = `${router.replace(' ', '-')}-${kind}.tsx`
      app.write(`src/${file}`, source)
      return `'${router} ${kind}': () => import('./${file}')`
    })
  })
  app.write('src/main.tsx', `void { ${loaders.join(', ')} }[variant]()`)
  app.write('index.html', '<!doctype html><meta charset="utf-8"><script type="module" src="/src/main.tsx"></script>')
}
