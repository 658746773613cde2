/** `comity/inspector`: shows in the page what a room does, and why it waits. */
import { checkMembers, typeOf } from '../client/arguments.js'
import { disposable, type Unsubscribe } from '../client/observable.js'
import type { Room } from '../client/room.js'
import { element } from './dom.js'
import { Panel } from './panel.js'
import { style } from './style.js'

export interface InspectOptions {
  /** The inspector becomes the last child of this element. Default: it floats in a corner of the window. */
  readonly target?: Element
  /** Whether the panel is open at first. Default: false. */
  readonly open?: boolean
}

/** The places in the corner that are taken, from the bottom. */
const slots = new Set<number>()

/**
 * Shows a button with the room's status, which opens a panel. It only reads this peer's copy, so it
 * works without a quorum and changes nothing. Call the result to remove it.
 *
 * Throws `TypeError` for wrong arguments. This module can be imported on a server; only the call
 * needs a page.
 *
 * Tab reaches every control, and Escape closes the panel. Keys that are pressed in the open panel do not reach the
 * app. Its events from before this call go back to the start of the present worker. Its report shortens URLs to their
 * scheme and host.
 */
export function inspect<P, S>(room: Room<P, S>, options?: InspectOptions): Unsubscribe {
  const { target, open = false } = checkMembers(options, 'options') as InspectOptions
  if (target !== undefined && target?.nodeType !== Node.ELEMENT_NODE)
    throw new TypeError(`options.target: expected an element, got ${typeOf(target)}`)
  if (typeof open !== 'boolean') throw new TypeError(`options.open: expected a boolean, got ${typeOf(open)}`)
  const panel = new Panel(room as Room<unknown, unknown>, open)
  const host = element('div', { 'data-comity-inspector': '' })
  const shadow = host.attachShadow({ mode: 'open' })
  // A Content Security Policy may forbid a style element, and allows this. jsdom may lack the method.
  const sheet = new CSSStyleSheet()
  sheet.replaceSync?.(style)
  shadow.adoptedStyleSheets = [sheet]
  shadow.append(panel.root)
  const freeSlot = target ? null : placeInCorner(panel.root)
  const parent = target ?? document.body ?? document.documentElement
  parent.append(host)
  let isShown = true
  return disposable(() => {
    if (isShown) freeSlot?.()
    isShown = false
    panel.close()
    host.remove()
  })
}

/** Returns a function that frees the place. */
function placeInCorner(root: HTMLElement): () => void {
  let slot = 0
  while (slots.has(slot)) slot += 1
  slots.add(slot)
  root.classList.add('corner')
  root.style.setProperty('--slot', String(slot))
  return () => slots.delete(slot)
}
