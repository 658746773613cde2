/** Puts the bar into the page, in a shadow root, so that neither's styles reach the other. */
import { element } from './dom.js'
import { style } from './style.js'

/** The element that holds `content`. It is in no page yet. */
export function hostOf(content: HTMLElement): HTMLElement {
  const host = element('div')
  host.setAttribute('data-comity-bar', '')
  const shadow = host.attachShadow({ mode: 'open' })
  // A Content Security Policy may forbid a style element, and allows a sheet. Old browsers have only the element.
  if ('adoptedStyleSheets' in document) {
    const sheet = new CSSStyleSheet()
    sheet.replaceSync(style)
    shadow.adoptedStyleSheets = [sheet]
  } else shadow.append(element('style', '', style))
  shadow.append(content)
  return host
}

/** Keeps `host` at the top of `target`, or of the body, until `signal` aborts. Calls `placed` each time that it gets there. */
export function mount(host: HTMLElement, target: Element | undefined, placed: () => void, signal: AbortSignal): void {
  const page = document
  // An app may replace the children of its body at any time, and a router the body itself. The bar then returns.
  const watcher = new MutationObserver(place)
  function place(): void {
    const parent = target ?? page.body
    if (signal.aborted || !parent || host.parentNode === parent) return
    parent.prepend(host)
    for (const node of target ? [target] : [parent, page.documentElement, page])
      watcher.observe(node, { childList: true })
    placed()
  }
  if (target ?? page.body) place()
  else page.addEventListener('DOMContentLoaded', place)
  signal.addEventListener('abort', () => {
    watcher.disconnect()
    host.remove()
  })
}
