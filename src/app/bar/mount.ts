/** Puts the bar into the page, in a shadow root, so that neither's styles reach the other. */
import { element } from './dom.js'
import { style } from './style.js'

/** Keeps `content` at the top of `target`, or of the body, until `signal` aborts. */
export function mount(content: HTMLElement, target: Element | undefined, signal: AbortSignal): void {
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

  // An app may replace the children of its body at any time, and the bar then returns.
  const watcher = new MutationObserver(place)
  function place(): void {
    const parent = target ?? document.body
    if (signal.aborted || host.parentNode === parent) return
    parent.prepend(host)
    watcher.observe(parent, { childList: true })
    // A body that centres its content in a row would put the bar beside that content.
    const { display, flexDirection } = getComputedStyle(parent)
    host.toggleAttribute('data-above', !target && display === 'flex' && flexDirection.startsWith('row'))
  }
  if (target ?? document.body) place()
  else document.addEventListener('DOMContentLoaded', place)
  signal.addEventListener('abort', () => {
    watcher.disconnect()
    host.remove()
  })
}
