/** Decides whether the bar is a row or a floating pill, and in which colours. It looks again whenever the app changes. */
import { element, raise } from './dom.js'
import { colorsOf } from './page-colors.js'
import { type Edge, hasControl, hasHeader, isCovered, isInert, leavesNoRoom, showsBanner } from './page-layout.js'

/** The least time between two looks, ms. Each makes the browser lay the page out, and a busy app changes in each frame. */
const lookEvery = 200
/** The distance of the pill from the window's edge, and of a panel from the row, px. */
const margin = 8
/** The pill's distances from its edge, px, in the order of choice. Each step clears one toolbar of the app. */
const lifts = [0, 56, 112, 168]

/** `auto`: at the top of the body. `placed`: the app has chosen an element. */
export type Mode = 'auto' | 'placed' | 'floating'

export interface Placed {
  readonly host: HTMLElement
  readonly root: HTMLElement
  readonly row: HTMLElement
  /** The parent of the layers. */
  readonly screen: HTMLElement
  /** The elements that open over the app. */
  readonly layers: readonly HTMLElement[]
}

type Corner = readonly [side: 'left' | 'right', lift: number]

export class Placement {
  /** True while a person has to see the status, also in a page that has scrolled. */
  isUrgent = false
  /** True while a panel is open, so that its button must stay where it is. */
  isInUse = false
  readonly #parts: Placed
  readonly #mode: Mode
  readonly #signal: AbortSignal
  /** As tall as `100vh`, which on a phone is more than the window. */
  readonly #probe = element('span', 'probe')
  /** The row's height when it was last in the page, px. */
  #rowHeight = 0
  #hasHeader = false
  #corner: Corner | undefined
  #timer: ReturnType<typeof setTimeout> | undefined

  constructor(parts: Placed, mode: Mode, signal: AbortSignal) {
    this.#parts = parts
    this.#mode = mode
    this.#signal = signal
    // An app's test may have a document without a layout.
    if (!('elementsFromPoint' in document)) return
    parts.root.append(this.#probe)
    const { lookSoon } = this
    const watcher = new MutationObserver(lookSoon)
    const attributeFilter = ['class', 'hidden', 'data-theme', 'open']
    watcher.observe(document, { childList: true, subtree: true, attributeFilter })
    for (const type of ['scroll', 'load', 'click', 'transitionend', 'focusin', 'fullscreenchange'])
      document.addEventListener(type, lookSoon, { signal, capture: true, passive: true })
    addEventListener('resize', lookSoon, { signal })
    matchMedia('(prefers-color-scheme: dark)').addEventListener('change', lookSoon, { signal })
    signal.addEventListener('abort', () => watcher.disconnect())
  }

  readonly lookSoon = (): void => {
    if (!this.#probe.parentNode) return
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined
      this.look()
    }, lookEvery)
  }

  look(): void {
    const { host, root, row, layers } = this.#parts
    const parent = host.parentElement
    if (!parent || !this.#probe.isConnected || this.#signal.aborted) return
    // What the bar paints over a modal element is inert, so a tap on it would press the app's button beneath it.
    if (root.classList.toggle('inert', isInert(host))) {
      // A dialog in a shadow root may close without an event for the document.
      this.lookSoon()
      return
    }
    const hasNoPlace = this.#hasNoPlace()
    host.toggleAttribute('data-floating', hasNoPlace)
    const { top, bottom } = host.getBoundingClientRect()
    const isAway = !hasNoPlace && (top + bottom < 0 || top + bottom > 2 * innerHeight)
    const wasPill = root.classList.contains('pill')
    // Beneath a modal dialog no element can be hit.
    const isUnder = (): boolean =>
      this.isInUse || document.querySelector('dialog[open]') || root.querySelector('dialog')
        ? wasPill
        : this.#mode === 'auto' && isCovered(host)
    const isPill = hasNoPlace || (isAway ? (this.isUrgent && !showsBanner()) || this.isInUse : isUnder())
    if (!wasPill) this.#rowHeight = row.offsetHeight
    // A cover or a scroll may end at any time, and must not move the app.
    host.style.height = isPill && !hasNoPlace ? `${this.#rowHeight}px` : ''
    root.classList.toggle('pill', isPill)
    raise(row, isPill)
    // The host has lost its place in the top layer if the app has moved it.
    for (const layer of layers) raise(layer, layer.classList.contains('open'))

    const { isDark, isReadable } = colorsOf(host, parent, hasNoPlace)
    root.classList.toggle('dark', isDark)
    root.classList.toggle('inked', !isReadable)
    // A phone's keyboard covers the bottom, and she is typing when her work is only on the device.
    const edge = isAway ? 'top' : 'bottom'
    // The reason for its last corner may have gone since.
    if (!wasPill) this.#corner = undefined
    row.style.cssText = isPill ? this.#cornerAt(edge) : ''
    this.#anchor(isPill && edge === 'bottom')
    if (!host.showPopover) this.#coverWindow()
  }

  /** Without a top layer, a fixed box stays within an ancestor that has a filter or a transform, such as a header. */
  #coverWindow(): void {
    const { left, top } = this.#probe.getBoundingClientRect()
    const size = `width: ${document.documentElement.clientWidth}px; height: ${innerHeight}px`
    this.#parts.screen.style.cssText = `display: block; ${size}; transform: translate(${-left}px, ${-top}px)`
  }

  #hasNoPlace(): boolean {
    const { host, row } = this.#parts
    if (this.#mode !== 'auto') return this.#mode === 'floating'
    // A header may come or go with a scroll, and a panel may lie over it.
    if (scrollY <= 0 && !document.querySelector('dialog[open]')) this.#hasHeader = hasHeader(host)
    return this.#hasHeader || leavesNoRoom(host, this.#rowHeight || row.offsetHeight, this.#probe.offsetHeight)
  }

  /** The style of the first corner that hides no control of the app. The pill stays in its corner while that is free. */
  #cornerAt(edge: Edge): string {
    const { host, row } = this.#parts
    const { clientWidth, clientHeight } = document.documentElement
    const { offsetWidth: width, offsetHeight: height } = row
    const sides =
      getComputedStyle(row).direction === 'rtl' ? (['left', 'right'] as const) : (['right', 'left'] as const)
    const corners = lifts.flatMap((lift) => sides.map((side): Corner => [side, lift]))
    const isFree = ([side, lift]: Corner): boolean => {
      const left = side === 'left' ? margin : clientWidth - margin - width
      const top = edge === 'top' ? margin + lift : Math.min(clientHeight, innerHeight) - margin - lift - height
      return !hasControl(host, edge, left, top, width, height)
    }
    const present = this.#corner ?? (corners[0] as Corner)
    this.#corner = (!this.isInUse && [present, ...corners].find(isFree)) || present
    const [side, lift] = this.#corner
    return `${side}: ${margin}px; ${edge}: calc(${margin + lift}px + env(safe-area-inset-${edge}, 0px))`
  }

  /** Tells the style where the panel opens, and above which line the questions stand. */
  #anchor(opensUp: boolean): void {
    const { root, row } = this.#parts
    const { top, bottom, left, right } = row.getBoundingClientRect()
    const isLeft = root.classList.contains('pill')
      ? this.#corner?.[0] === 'left'
      : getComputedStyle(row).direction === 'rtl'
    const isUp = opensUp || top > innerHeight / 2
    const values = {
      '--from': isUp ? innerHeight - top : Math.max(bottom, 0),
      '--side': Math.max(margin, isLeft ? left : document.documentElement.clientWidth - right),
      '--floor': isUp && top < innerHeight ? innerHeight - top : 0,
    }
    for (const [name, value] of Object.entries(values)) root.style.setProperty(name, `${value}px`)
    root.classList.toggle('up', isUp)
    root.classList.toggle('left', isLeft)
  }
}
