/** Apps of several layouts in one page. The query names the layout, and each has the buttons "First" and "Last". */

const buttons = '<button>First</button><input aria-label="Title"><span style="flex: 1"></span><button>Last</button>'
const tabs =
  '<a href="#a" style="flex: 1">Home</a><a href="#b" style="flex: 1">Find</a><button style="flex: 1">Last</button>'
const paragraphs = '<p>One line of a long page.</p>'.repeat(80)

/** The style and the body of each layout. */
export const layouts = {
  plain: ['', `<main><h1>Plans</h1>${buttons}</main>`],
  growing: ['body { margin: 0 } main { min-height: 100vh; display: flow-root }', `<main>${buttons}</main>`],
  backdrop: [
    'i { position: absolute; inset: 0 0 auto; height: 200px; z-index: -1; background: #def }',
    `<i></i><main>${buttons}</main>`,
  ],
  canvas: [
    'canvas { position: fixed; inset: 0; width: 100%; height: 100%; z-index: 2147483647; background: #e8efe4 } nav { position: fixed; inset: auto 8px 8px; z-index: 2147483647; display: flex }',
    `<canvas></canvas><nav>${buttons}</nav>`,
  ],
  header: [
    'header { position: fixed; inset: 0 0 auto; height: 56px; display: flex; align-items: center; background: #ddd } main { padding-top: 56px }',
    `<header>${buttons}</header><main>${paragraphs}</main>`,
  ],
  shell: [
    'html, body, #root { height: 100%; margin: 0; overflow: hidden } #root { display: flex; flex-direction: column } main { flex: 1 } nav { display: flex; height: 52px; background: #ddd }',
    `<div id="root"><main><button>First</button><input aria-label="Title"></main><nav>${tabs}</nav></div>`,
  ],
  columns: [
    'body { display: flex; margin: 0; height: 100vh } aside, main { flex: 1; min-width: 0 } aside { background: #ddd }',
    '<aside><button>First</button></aside><main><button style="float: right">Last</button><input aria-label="Title" size="8"></main>',
  ],
  grid: [
    'body { display: grid; grid-template-rows: 1fr auto; margin: 0; height: 100dvh } nav { display: flex; height: 52px }',
    `<main><button>First</button><input aria-label="Title"></main><nav>${tabs}</nav>`,
  ],
  frosted: [
    'header { position: sticky; top: 0; margin: 20px 10px; backdrop-filter: blur(8px) }',
    `<header id="place"></header><main>${buttons}${paragraphs}</main>`,
  ],
  long: ['', `<main>${buttons}${paragraphs}</main>`],
  form: [
    'input { display: block; width: 95%; height: 40px }',
    `<main>${'<input aria-label="Line">'.repeat(60)}<p style="height: 540px; margin: 0">The end.</p></main>`,
  ],
  dark: ['body { background: navy } #root { color: white }', `<div id="root"><h1>Plans</h1>${buttons}</div>`],
  oklch: ['body { background: oklch(20% 0.04 260) } #root { color: white }', `<div id="root">${buttons}</div>`],
  gradient: [
    'body { background: linear-gradient(#013, #102) } #root { color: white }',
    `<div id="root">${buttons}</div>`,
  ],
} as const

export type Layout = keyof typeof layouts

/** The app draws itself before the room opens. */
export const layoutsApp = `
import { colorOf, openRoom } from 'comity/app'
import { replicate } from 'comity/reducer'
const query = new URLSearchParams(location.search)
const [style, body] = ${JSON.stringify(layouts)}[query.get('layout') ?? 'plain']
document.head.appendChild(document.createElement('style')).textContent = 'body { font-family: system-ui, sans-serif }' + style
document.body.innerHTML = body
const room = await openRoom('plans', { askName: true, bar: document.getElementById('place') ?? query.get('bar') ?? true })
function reduce(holder, name) {
  if (holder && name) throw new Error(holder + ' has the seat')
  return name
}
Object.assign(globalThis, { room, colorOf, seat: () => replicate(room, 'seat', { initial: '', reduce }) })
`
