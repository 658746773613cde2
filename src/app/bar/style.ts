/** The row takes the page's font and colour, and has no background. All that lies over the app has colours of its own. */
export const style = `
:host { display: block; grid-column: 1 / -1; align-self: stretch; justify-self: stretch; flex: none }
:host([data-floating]) { display: contents }
@media print { :host { display: none !important } }
* { box-sizing: border-box; margin: 0; min-width: 0 }
[hidden], div:empty, ul:empty, p:empty { display: none !important }
section {
  --paper: #fff; --ink: #1c1f26; --accent: var(--comity-accent, #2563eb);
  font-size: max(14px, .875rem); line-height: 1.35; text-align: start; letter-spacing: normal; white-space: normal;
  overflow-wrap: anywhere; color-scheme: light; pointer-events: auto;
}
section.dark { --paper: #272a32; --ink: #f2f3f5; color-scheme: dark }
.inked { color: var(--ink) }
:host([data-floating]) section { position: absolute }
.screen { display: contents; z-index: 2147483647; position: fixed; top: 0; left: 0; pointer-events: none }
.screen > * { pointer-events: auto }
.inert .screen, .inert.pill .top { visibility: hidden }
.probe { position: fixed; top: 0; left: 0; height: 100vh; visibility: hidden }
.unseen { position: absolute; width: 1px; height: 1px; overflow: hidden; clip-path: inset(50%); white-space: nowrap }
[tabindex="-1"] { outline: 0 }
h2, h3 { font-size: 1em }
a { color: inherit }
button, input {
  min-height: 36px; padding: 4px 12px; border: 1px solid #8888; border-radius: 8px;
  background: none; color: inherit; font: inherit;
}
input { width: 100%; font-size: max(16px, 1em); text-overflow: ellipsis; user-select: text }
button { flex: none; max-width: 100%; cursor: pointer }
button:hover, button[aria-expanded="true"] { background: #8883 }
button:is(.main, .invite) { border-color: transparent; background: var(--accent); color: var(--comity-on-accent, #fff); font-weight: 600 }
button:is(.main, .invite):hover { filter: brightness(.92) }
:focus-visible:not([tabindex="-1"]) { outline: 2px solid var(--ink); outline-offset: 1px }
@media (pointer: coarse) { button, input { min-height: 44px } }
.busy button { opacity: .5; cursor: progress }

.line, .buttons, .field, .controls { display: flex; gap: 8px; align-items: center }
.line > :first-child, .field label { flex: 1 }
.buttons, .wrap { flex-wrap: wrap }
.wrap > :first-child { flex-basis: 14em }
.field { align-items: end }
.stack, .notice, .details, .known, label, li { display: grid; gap: 8px; align-content: start }
label { gap: 2px }
.quiet, dt { opacity: .8 }
[role="alert"] .buttons > * { flex-grow: 1 }
.warning { font-weight: 600 }

.top { display: flex; flex-wrap: wrap-reverse; gap: 2px 10px; align-items: center; min-height: 53px; padding: 4px 8px 4px 12px; border-bottom: 1px solid #8885 }
.facts { position: relative; flex: 1 1 auto }
.facts.long { flex-basis: 11em }
.controls { gap: 4px; margin-inline-start: auto }
.status::before, li .line .warning::before {
  content: ""; display: inline-block; width: 8px; height: 8px; margin-inline-end: 6px; border-radius: 50%;
  background: #888; vertical-align: 1px;
}
.status.good::before { background: #2da44e }
.status.bad::before, li .line .warning::before { background: #e08a00 }
li .line .warning { font-weight: inherit }
.news { display: flex; flex-wrap: wrap; gap: 0 6px; align-items: baseline }
.news button { min-height: 24px; padding: 0; border: 0; background: none; text-decoration: underline }
.top .news { font-size: .92em }
.faces, .menu, .later { display: flex; align-items: center; justify-content: center; padding: 0 4px; border: 0 }
.face {
  display: inline-grid; place-items: center; flex: none; width: 28px; height: 28px; border-radius: 50%;
  color: #fff; font-size: 11px; font-weight: 600; white-space: nowrap; vertical-align: middle;
}
.face::before { content: attr(data-initials) }
.more::before { content: none }
.more { background: #5b6270 }
.faces .face { box-shadow: 0 0 0 1.5px var(--paper) }
.faces .face + .face { margin-inline-start: -3px }
.menu, .later { position: relative; width: 40px }
.menu::before { content: ""; width: 4px; height: 4px; border-radius: 50%; background: currentColor; box-shadow: -7px 0, 7px 0; forced-color-adjust: none }

.pill .top, .panel, .asking, .notices.open, dialog {
  z-index: 2147483647; position: fixed; inset: auto; max-width: calc(100% - 16px); overflow: auto; overscroll-behavior: contain;
  border: 1px solid #8885; border-radius: 12px; background: var(--paper); color: var(--ink); box-shadow: 0 4px 20px #0003;
}
.pill .top { width: max-content; min-height: 0; padding: 4px 6px 4px 14px; border-radius: 24px }
.pill.up .top { flex-wrap: wrap }
.up .notices.open { max-height: calc(100% - var(--floor) - 16px) }
.pill .invite { border-radius: 22px }
.panel {
  display: grid; gap: 10px; width: 22em; max-height: calc(100% - var(--from) - 14px); padding: 12px;
  top: calc(var(--from) + 6px); right: var(--side);
}
.up .panel { top: auto; bottom: calc(var(--from) + 6px) }
.left .panel { right: auto; left: var(--side) }
.panel > * + * { padding-top: 10px; border-top: 1px solid #8884 }
.panel > .items + .items { margin-top: -10px; padding: 0; border: 0 }
.items { display: grid; margin-inline: -8px }
.items > div { margin: 4px 8px }
.items > button { padding-inline: 8px; border: 0; text-align: start }
.asking, .notices.open { left: 0; right: 0; width: 28em; margin-inline: auto; padding: 16px }
.asking { top: 140px; max-height: calc(100% - 148px); width: 24em }
@media (max-height: 420px) { .asking { top: 8px; max-height: calc(100% - 16px) } }
.notices.open { display: grid; gap: 16px; bottom: calc(var(--floor, 0px) + 8px); max-height: calc(100% - var(--floor, 0px) - 72px) }
.notices .notice > :first-child { padding-inline-end: 28px }
.later { position: absolute; top: 6px; inset-inline-end: 4px }
.later::before { content: "×"; font-size: 22px }
.panel .notice { padding: 10px; border-radius: 8px; background: #8882 }
dialog { inset: 0; width: 24em; margin: auto; padding: 16px }
ul { padding: 0 }
li { padding-block: 6px }
.person > .face { flex: none }
.person > :nth-child(2) { flex: 1 }
li .line > button { border-color: #8884 }
.known { padding-top: 4px }
.known button { padding-inline-start: 5px; border-radius: 22px; text-align: start }
.known .face { width: 24px; height: 24px; margin-inline-end: 6px; font-size: 11px }
.draft-list li { padding-block: 10px 0; border-top: 1px solid #8884 }
.draft-list { display: grid; gap: 10px }
.draft-list .line > :first-child { font-weight: 600 }
summary { padding-block: 10px; cursor: pointer }
dl { display: grid; grid-template-columns: minmax(4.5em, auto) 1fr; gap: 8px; align-items: baseline }
dd { max-height: 10em; padding: 4px 10px; overflow-y: auto; border-radius: 6px; background: #8882; white-space: pre-wrap }
q { font-weight: 600 }
mark { border-radius: 3px; background: #f5c518; color: #000 }
mark:empty { padding-inline: 1px }
`
