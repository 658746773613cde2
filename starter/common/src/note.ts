import type { Room } from 'comity'
import { nameRoom } from 'comity/app'
import { ComityProvider } from 'comity/yjs'
import { Doc } from 'yjs'

type Editor = typeof import('./editor.ts')

const hint = 'Everyone in this room sees what you type'
/** The longest pause before another try to load the editor, ms: the wait of a page whose network is back. */
const pauseMax = 5000

/** A shared text: all pages may type at once, also offline. Returns a function that closes the editor. */
export function showNote(room: Room, parent: HTMLElement): () => void {
  const doc = new Doc()
  const text = doc.getText()
  const provider = new ComityProvider(room, 'note', doc)
  provider.on('error', console.warn)
  // The note's first line names the room in the bar's menu.
  doc.on('update', () => nameRoom(room, /\S.{0,60}/.exec(`${text}`)?.[0] ?? ''))

  // The editor is a large download, so the text shows without it first.
  const preview = Object.assign(document.createElement('div'), { className: 'preview', tabIndex: 0 })
  preview.dataset['placeholder'] = hint
  const problem = Object.assign(document.createElement('p'), { role: 'status' })
  problem.textContent = 'The editor has not loaded. Trying again…'
  const showText = () => (preview.textContent = `${text}`)
  text.observe(showText)
  parent.replaceChildren(preview)

  let editor: ReturnType<Editor['openEditor']> | undefined
  let isClosed = false
  function retry(error: unknown, tries: number): void {
    if (isClosed) return
    if (tries === 1) parent.append(problem)
    setTimeout(() => open(loadAgain(error), tries + 1), Math.min(500 * tries, pauseMax))
  }
  async function open(loading: Promise<Editor>, tries: number): Promise<void> {
    const loaded = await loading.catch((error) => retry(error, tries))
    if (!loaded || isClosed) return
    const hasFocus = document.activeElement === preview
    text.unobserve(showText)
    parent.replaceChildren()
    editor = loaded.openEditor(text, parent, hint)
    if (hasFocus) editor.focus()
  }
  void open(import('./editor.ts'), 1)

  return () => {
    isClosed = true
    editor?.destroy()
    provider.destroy()
  }
}

/** Browsers remember a failed import, so this asks under a new address. Safari's error has none, but Vite's link has. */
function loadAgain(error: unknown): Promise<Editor> {
  const link = document.querySelector<HTMLLinkElement>('link[href*="/editor-"]')
  const address = link?.href ?? /https?:[^\s?]+/.exec(`${error}`)?.[0]
  return address ? import(/* @vite-ignore */ `${address}?at=${Date.now()}`) : import('./editor.ts')
}

// The line is idle while a person types her name into the bar. `showNote` deals with a failure.
addEventListener('input', () => import('./editor.ts').catch(() => {}), { once: true })
