import type { ChainedCommands, Editor } from '@tiptap/core'
import { LockLostError, type LockObservation } from 'comity'
import { ComityProvider } from 'comity/yjs'
import { Doc } from 'yjs'
import { byId, element } from '../frame/dom.js'
import { me, onClick, room, say, seat } from '../frame/frame.js'
import { openSection } from './sections.js'

const colors = ['#1d6fd1', '#b3321a', '#7a3fc4', '#a35a00', '#b0246e', '#1f7a33', '#0b7285'] as const
const user = { name: me, color: colors[seat % colors.length] ?? colors[0] }
const provider = new ComityProvider(room, 'minutes', new Doc())

/** The label of a button, the node or mark that it toggles, and its command. */
const formats: [string, string, (chain: ChainedCommands) => ChainedCommands][] = [
  ['Heading', 'heading', (chain) => chain.toggleHeading({ level: 3 })],
  ['Bold', 'bold', (chain) => chain.toggleBold()],
  ['Bullets', 'bulletList', (chain) => chain.toggleBulletList()],
  ['Numbers', 'orderedList', (chain) => chain.toggleOrderedList()],
]

function formatButtons(editor: Editor): HTMLButtonElement[] {
  return formats.map(([label, format, toggle]) => {
    const button = element('button', 'quiet', label)
    button.onclick = () => toggle(editor.chain().focus()).run()
    const show = () => Object.assign(button, { disabled: !editor.isEditable, ariaPressed: editor.isActive(format) })
    editor.on('transaction', show).on('update', show)
    return show()
  })
}

function describe({ holder, attributes, waiters, mine }: LockObservation, isEditable: boolean): string {
  if (mine === 'held' && !isEditable) return 'Exchanging edits with the others…'
  if (mine === 'held') return waiters.length > 0 ? `You are editing. ${waiters.length} waiting` : 'You are editing'
  if (mine === 'unsure') return 'Read-only until the room answers'
  if (holder === null) return mine === 'waiting' ? 'Asking for the lock…' : 'Free: click to edit'
  return `${attributes} is editing. ${mine === 'waiting' ? 'You are waiting' : 'Click to wait'}`
}

function showSection(name: string): void {
  const status = Object.assign(element('span', ''), { role: 'status' })
  const warning = Object.assign(element('p', 'warning'), { role: 'alert' })
  const section = element('section', '', element('div', 'title', element('h2', '', name), status), warning)
  byId('sections').append(Object.assign(section, { ariaLabel: name }))

  function onError(error: unknown): void {
    const isLost = error instanceof LockLostError
    warning.textContent = isLost ? `The lock was lost (${error.reason}). Click the text to ask again.` : String(error)
  }
  const editor = openSection(room, provider, { name, element: section, user, onError })

  const done = element('button', '', 'Done')
  const tools = element('div', 'tools', ...formatButtons(editor), done)
  section.append(tools)
  const leave = () => section.querySelector<HTMLElement>(':focus')?.blur()
  done.onclick = leave
  section.addEventListener('keydown', ({ key, isComposing }) => key === 'Escape' && !isComposing && leave())
  // Safari gives a clicked button no focus, so the focus would leave the section.
  tools.onmousedown = (event) => event.preventDefault()

  const observed = room.locks.observe(name)
  function showStatus(): void {
    const text = describe(observed.current, editor.isEditable)
    // A screen reader would repeat the status at each key.
    if (status.textContent !== text) status.textContent = text
  }
  editor.on('update', showStatus)
  let before: LockObservation['mine'] = 'none'
  observed.subscribe((lock) => {
    showStatus()
    section.className = lock.mine === 'none' && lock.holder ? 'taken' : lock.mine
    done.textContent = lock.mine === 'waiting' ? 'Stop waiting' : 'Done'
    if (lock.mine !== 'none') warning.textContent = ''
    if (lock.mine === 'held' && ['none', 'waiting'].includes(before)) void say(`${me} edits ${name}`)
    before = lock.mine
  })
}

for (const name of ['Agenda', 'Decisions', 'Next steps']) showSection(name)

room.addEventListener('statuschange', () => {
  byId('stalled').hidden = room.status !== 'no-quorum'
})
onClick('recover', () => room.recover({ acceptDataLoss: true }))
