import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { checkBrowsers } from '../scripts/lint-browsers.js'
import { promisedTargets, readLacking } from '../scripts/old-browsers.js'
import { root } from '../scripts/tree.js'

const lacking = readLacking()
const found = (files: Record<string, string>) =>
  checkBrowsers(new Map(Object.entries(files)), lacking).map(({ sentence }) => /`(.*)`/.exec(sentence)?.[1])

it.each([
  ['fetch(url, { signal: AbortSignal.timeout(5) })', 'AbortSignal.timeout'],
  ['new OffscreenCanvas(1, 1)', 'OffscreenCanvas'],
  ['window.requestIdleCallback(run)', 'requestIdleCallback'],
  ["await navigator.wakeLock.request('screen')", 'navigator.wakeLock'],
  ['const { promise } = Promise.withResolvers()', 'Promise.withResolvers'],
  ['names.toSorted()', '.toSorted'],
  ['form.requestSubmit()', '.requestSubmit'],
])('finds %s', (source, feature) => {
  expect(found({ 'starter/team/src/a.ts': source })).toEqual([feature])
  expect(found({ 'docs/guide/a.md': `\`\`\`ts\n${source}\n\`\`\`` })).toEqual([feature])
  expect(found({ 'src/node/a.ts': source, 'src/client/a.test.ts': source })).toEqual([])
})

it.each([
  'structuredClone(names.at(-1)); dialog.showModal(); await navigator.locks.query()',
  'AbortSignal.timeout?.(5)',
  "if (typeof OffscreenCanvas !== 'undefined') new OffscreenCanvas(1, 1)",
  "if ('wakeLock' in navigator) navigator.wakeLock.request('screen')",
  'if (layer.showPopover) layer.showPopover()',
  'class Names { toSorted() {} }; new Names().toSorted()',
  "import * as v from 'valibot'; v.union([])",
  "import 'node:fs'; URL.canParse(text)",
])('allows %s', (source) => {
  expect(found({ 'src/client/a.ts': source })).toEqual([])
})

it.each(['plain', 'react', 'team'])('the starter %s builds for the promised browsers', (name) => {
  const config = readFileSync(join(root, 'starter', name, 'vite.config.ts'), 'utf8')
  expect(config).toContain(`target: ['${promisedTargets.join("', '")}'],`)
})
