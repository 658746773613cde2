/** What the bar has to know of the app's layout. These functions only measure. */

/** The banner of `comity/records`, whose buttons are in a shadow root. */
const banner = '[data-comity-banner]'
/** What a person presses. A text area is left out, since an editor may fill the window. */
const controls = `a[href],button,input,select,summary,[role=button],[role=tab],[role=link],[role=menuitem],${banner}`
/** The distance between the points at which an area is probed, px: less than the smallest button. */
const grid = 20
/** How much taller than the window a shell may be, px. An inline canvas has a gap below its baseline. */
const slack = 8

export type Edge = 'top' | 'bottom'

/** True if a row at the top of the body would stand beside the app, or push a part of it out of the window. */
export function leavesNoRoom(host: Element, rowHeight: number, fullHeight: number): boolean {
  const { body, documentElement } = document
  const { display, flexDirection } = getComputedStyle(body)
  if (display.endsWith('flex') && flexDirection.startsWith('row')) return true
  const fills = (height: number): boolean =>
    height > documentElement.clientHeight - rowHeight + 1 && height <= fullHeight + slack
  // The row would take the place of the app's first cell.
  if (display.endsWith('grid') && hasHeight(body) && fills(body.offsetHeight)) return true
  const parts = inFlow(body).filter((part) => part !== host)
  const boxes = parts.map((part) => part.getBoundingClientRect())
  const height = Math.max(...boxes.map(({ bottom }) => bottom)) - Math.min(...boxes.map(({ top }) => top))
  return fills(height) && parts.some(isShell)
}

/** A page whose content just happens to be as tall as the window has no such element. */
function isShell(element: Element): boolean {
  if (element.getBoundingClientRect().height < innerHeight / 2) return false
  return element.localName === 'canvas' || hasHeight(element) || inFlow(element).some(isShell)
}

/** True if a style gives the element its height. Without `computedStyleMap`, only a `min-height` shows that none does. */
function hasHeight(element: Element): boolean {
  const height = element.computedStyleMap?.().get('height')
  return height ? String(height) !== 'auto' : !(Number.parseFloat(getComputedStyle(element).minHeight) > 0)
}

/** The children that take space. */
export function inFlow(parent: Element): Element[] {
  return [...parent.children].flatMap((child) => {
    const { display, position } = getComputedStyle(child)
    if (display === 'contents') return inFlow(child)
    return display === 'none' || position === 'fixed' || position === 'absolute' ? [] : child
  })
}

/** True if the app has pinned a header over the top of the window. */
export function hasHeader(host: Element): boolean {
  const found = document.elementsFromPoint(innerWidth / 2, 30)
  // What lies beneath the row, such as a background, is no header.
  const place = host.hasAttribute('data-floating') ? -1 : found.lastIndexOf(host)
  return (place < 0 ? found : found.slice(0, place)).some((element) => {
    const { top, width, height } = element.getBoundingClientRect()
    const isWide = top < 30 && width > 0.9 * innerWidth && height < innerHeight / 2
    return isWide && element !== host && /fixed|absolute/.test(getComputedStyle(element).position)
  })
}

/** True if an element of the app lies over the status or the buttons of the row. */
export function isCovered(host: Element): boolean {
  const { left, right, top, height } = host.getBoundingClientRect()
  const places = [left + 30, (left + right) / 2, right - 90, right - 30].filter((x) => x > 0 && x < innerWidth)
  return places.some((x) => (document.elementFromPoint(x, top + height / 2) ?? host) !== host)
}

/** True while a record's banner is in the window. It tells where the person's work is, and may have a question. */
export function showsBanner(): boolean {
  return [...document.querySelectorAll(banner)].some((element) => {
    const { top, bottom, height } = element.getBoundingClientRect()
    return height > 0 && bottom > 0 && top < innerHeight
  })
}

/** True while the app shows a modal dialog or a fullscreen element, and the bar is not in that. */
export function isInert(host: Element): boolean {
  // Safari 15.4 has dialogs without this selector.
  const modal = CSS.supports('selector(:modal)') ? ':modal' : 'dialog[open]'
  // Before Safari 16.4 the name has a prefix.
  const { fullscreenElement, webkitFullscreenElement }: Document & { webkitFullscreenElement?: Element | null } =
    document
  const found = [fullscreenElement ?? webkitFullscreenElement]
  // A modal dialog has the focus, also if it is in a component's shadow root or has that component's content in a slot.
  for (let root: Document | ShadowRoot | null | undefined = document; root && root !== host.shadowRoot;) {
    found.push(...root.querySelectorAll(modal))
    for (let node = root.activeElement?.parentElement; node; node = node.parentElement)
      if (node.shadowRoot?.querySelector(modal)) found.push(node)
    root = root.activeElement?.shadowRoot
  }
  return found.some((element) => element && !element.contains(host))
}

/** True if that area has a control of the app which a person cannot scroll out of it, away from that edge of the window. */
export function hasControl(
  host: Element,
  edge: Edge,
  left: number,
  top: number,
  width: number,
  height: number,
): boolean {
  for (let x = left; x < left + width + grid; x += grid)
    for (let y = top; y < top + height + grid; y += grid) {
      const found = document.elementsFromPoint(Math.min(x, left + width), Math.min(y, top + height))
      const control = found.find((element) => element !== host)?.closest(controls)
      if (control && !scrollsOn(control, edge, height)) return true
    }
  return false
}

function scrollsOn(element: Element | null, edge: Edge, by: number): boolean {
  if (!element) return false
  const { position, overflowY } = getComputedStyle(element)
  const scrolls = /auto|scroll/.test(overflowY) || (element === document.scrollingElement && overflowY === 'visible')
  const { scrollTop, scrollHeight, clientHeight } = element
  if (scrolls && (edge === 'top' ? scrollTop > 0 : scrollHeight - scrollTop - clientHeight > by)) return true
  return !/fixed|sticky/.test(position) && scrollsOn(element.parentElement, edge, by)
}
