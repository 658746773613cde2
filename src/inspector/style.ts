/** The style sheet of the shadow root. `--slot` counts the inspectors below this one in the corner. */
export const style = `
:host { all: initial; display: block }
* { box-sizing: border-box }
[hidden] { display: none !important }
.root {
  --back: #fff; --text: #1c2128; --dim: #57606a; --line: #d8dee4; --soft: #f6f8fa;
  --good: #1a7f37; --busy: #bf8700; --bad: #cf222e; --focus: #0969da;
  color-scheme: light dark; color: var(--text); font: 13px/1.45 system-ui, sans-serif; direction: ltr;
  display: flex; flex-direction: column; gap: 8px;
}
@media (prefers-color-scheme: dark) {
  .root {
    --back: #161b22; --text: #e6edf3; --dim: #9aa4af; --line: #363d46; --soft: #21262d;
    --good: #3fb950; --busy: #d29922; --bad: #f85149; --focus: #58a6ff;
  }
}
@media print { .corner { display: none } }
.corner {
  --bottom: calc(12px + var(--slot) * 44px + env(safe-area-inset-bottom));
  position: fixed; right: 12px; bottom: var(--bottom); z-index: 2147483646;
  flex-direction: column-reverse; align-items: flex-end; pointer-events: none;
  width: min(560px, 100% - 24px); max-height: calc(100% - var(--bottom) - 12px);
}
.corner > * { pointer-events: auto; box-shadow: 0 4px 16px #0003 }
.corner:focus-within { z-index: 2147483647 }
button, input, textarea {
  font: inherit; color: inherit; background: var(--back);
  border: 1px solid var(--line); border-radius: 6px; padding: 6px 10px;
}
button, summary { cursor: pointer }
button:hover, summary:hover { background: var(--soft) }
:focus-visible { outline: 2px solid var(--focus); outline-offset: -2px }
.toggle { flex: none; width: fit-content; min-height: 36px; padding: 0 14px; border-radius: 18px; font-weight: 600 }
.toggle::before {
  content: ''; display: inline-block; width: 9px; height: 9px; margin-right: 8px;
  border-radius: 50%; background: var(--tone);
}
.good { --tone: var(--good) } .busy { --tone: var(--busy) } .bad { --tone: var(--bad) }
.panel {
  width: 100%; min-height: 0; overflow: auto; overscroll-behavior: contain; overflow-wrap: anywhere;
  background: var(--back); border: 1px solid var(--line); border-radius: 10px;
}
.corner .panel { height: 720px }
header { display: flex; flex-wrap: wrap; gap: 8px; align-items: center; padding: 12px }
h2 { flex: 1 1 200px; margin: 0; font-size: 15px; overflow: hidden; white-space: nowrap; text-overflow: ellipsis }
input { flex: 1 1 120px; min-width: 0 }
textarea { display: block; width: calc(100% - 24px); height: 120px; margin: 0 12px 12px }
.notice { margin: 0 12px 12px; color: var(--dim) }
.notice:empty { margin: 0 }
ul { margin: 0 12px 12px; padding: 4px 10px; list-style: none; background: var(--soft); border-left: 3px solid var(--tone) }
li { margin: 4px 0 }
li > * { display: block }
li > :last-child, th, .total, .more { color: var(--dim) }
details { border-top: 1px solid var(--line) }
summary { padding: 7px 12px; font-weight: 600 }
.total { margin-left: 8px; font-weight: 400 }
table { width: calc(100% - 12px); margin: 0 6px 8px; border-collapse: collapse; font-size: 12px }
th, td { padding: 3px 6px; text-align: left; vertical-align: top }
th { font-weight: 400; white-space: nowrap }
td { border-top: 1px solid var(--soft); white-space: pre-wrap; font-variant-numeric: tabular-nums }
td.short { overflow-wrap: normal }
td.tiny { white-space: pre }
td:first-child:not(.short) { min-width: 9em }
.more { margin: 0 12px 8px; font-size: 12px }
@media (pointer: coarse) {
  summary { padding-block: 11px }
  input, textarea { font-size: 16px }
  button, input { min-height: 40px }
}
`
