import { element } from '../app/bar/dom.js'

/** The banner has the page's text colour on a translucent tint, so it fits a light and a dark page. */
export const style = `
:host { display: block }
:host([data-pinned]) { position: sticky; top: 0; z-index: 10 }
* { box-sizing: border-box; margin: 0; min-width: 0 }
section {
  padding: 5px 6px 5px 12px; border-inline-start: 4px solid #888; border-radius: 8px; background: #8882;
  font-size: max(14px, .875rem); line-height: 1.35; text-align: start; overflow-wrap: anywhere;
  max-height: 60vh; overflow: auto; -webkit-backdrop-filter: blur(40px); backdrop-filter: blur(40px);
}
:host(:not([data-pinned])) section { padding-inline: 0; border: 0; background: none }
.info { border-color: var(--comity-accent, #2563eb); background: #3b82f622 }
.warning, .urgent { border-color: #e08a00; background: #f59e0b26 }
.line, .buttons { display: flex; flex-wrap: wrap; gap: 6px 8px; align-items: center }
.line { min-height: 36px }
.text { flex: 1 1 14em; padding-block: 4px }
.buttons:empty { display: none }
button {
  min-height: 36px; padding: 4px 12px; border: 1px solid #888a; border-radius: 8px;
  background: none; color: inherit; font: inherit; cursor: pointer;
}
button:disabled { opacity: .5; cursor: default }
button:hover { background: #8883 }
@media (pointer: coarse) { .line, button { min-height: 44px } }
`

export function addStyle(shadow: ShadowRoot, rules: string): void {
  // A Content Security Policy may forbid a style element, and allows a sheet. Old browsers have only the element.
  if ('adoptedStyleSheets' in document) {
    const sheet = new CSSStyleSheet()
    sheet.replaceSync(rules)
    shadow.adoptedStyleSheets = [...shadow.adoptedStyleSheets, sheet]
  } else shadow.append(element('style', '', rules))
}
