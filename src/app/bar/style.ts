/** The bar takes the page's font and colour, and has no background. Its greys are translucent, so they fit a light and a dark page. */
export const style = `
:host { display: block; grid-column: 1 / -1; align-self: stretch; justify-self: stretch }
:host([data-above]) { position: absolute; inset: 0 0 auto }
* { box-sizing: border-box; margin: 0; min-width: 0 }
[hidden], div:empty, ul:empty, p:empty { display: none !important }
section {
  display: grid; gap: 10px; padding: 8px 12px; border-bottom: 1px solid #8885;
  font-size: max(14px, .875rem); line-height: 1.4; text-align: start; letter-spacing: normal; overflow-wrap: anywhere;
}
[tabindex="-1"] { outline: 0 }
h2 { font-size: 1em }
a { color: inherit }
button, input {
  min-height: 36px; padding: 4px 12px; border: 1px solid #8888; border-radius: 8px;
  background: none; color: inherit; font: inherit;
}
input { width: 100%; font-size: max(16px, 1em); text-overflow: ellipsis }
button { flex: none; max-width: 100%; background: #8882; cursor: pointer }
button:hover, button[aria-expanded="true"] { background: #8885 }
button.main { font-weight: 600 }
:is(a, button, input):focus-visible { outline: 2px solid; outline-offset: 1px }
@media (pointer: coarse) { button, input { min-height: 44px } }
.busy button { opacity: .5; cursor: progress }

.line, .buttons, .field { display: flex; gap: 8px; align-items: center }
.line > :first-child, .field label { flex: 1 }
.buttons, .wrap { flex-wrap: wrap }
.wrap > :first-child { flex-basis: 14em }
.field { align-items: end }
.stack, .notice, label, li { display: grid; gap: 8px; align-content: start }
label { gap: 2px }
.quiet, dt { opacity: .85 }
.apart { margin-top: 8px }
[role="alert"] .buttons > * { flex-grow: 1 }
.warning { font-weight: 600 }

.top { align-items: start }
.facts { display: grid; column-gap: 16px; align-self: center }
.status::before {
  content: ""; display: inline-block; width: 8px; height: 8px; margin-inline-end: 6px; border-radius: 50%;
  background: #888; vertical-align: 1px;
}
.status.good::before { background: #2da44e }
.status.bad::before { background: #e08a00 }
.people { overflow: hidden; white-space: nowrap; text-overflow: ellipsis }
.in-menu .people { white-space: normal }
.in-menu .offer { display: none }
@media (min-width: 720px) { .facts { grid-template-columns: auto minmax(6em, 1fr) } .people { text-align: end; padding-inline-end: 8px } }

.news { justify-content: center }
.news > :first-child { flex: initial }

.panel, .notice { width: 100%; max-width: 34em }
.panel { display: grid; gap: 16px; justify-self: end; padding-block: 4px 8px }
.notice { margin-inline: auto; padding: 12px; border: 1px solid #8888; border-radius: 10px; background: #8881 }
dialog { margin: auto; padding: 0; border: 0; border-radius: 10px }
ul { max-height: 50vh; padding: 0; overflow-y: auto; border-bottom: 1px solid #8884 }
li { padding: 8px 3px; border-top: 1px solid #8884 }
dl { display: grid; grid-template-columns: minmax(4.5em, auto) 1fr; gap: 8px; align-items: baseline }
dd { max-height: 10em; padding: 4px 10px; overflow-y: auto; border-radius: 6px; background: #8882; white-space: pre-wrap }
`
