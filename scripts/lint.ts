/** The part of the lint that is ours: the layer table, the purity of the core, the browser's own locks, text that stays text in pages, and the promised browsers. Biome does the rest. */
import { checkLayers } from './layers.js'
import { checkBrowsers } from './lint-browsers.js'
import { checkLocks } from './lint-locks.js'
import { readLacking } from './old-browsers.js'
import { checkPurity } from './purity.js'
import { checkSinks } from './sinks.js'
import { readPages, readSources } from './tree.js'

const sources = readSources()
const violations = [...checkLayers(sources), ...checkPurity(sources), ...checkLocks(sources)]
for (const { file, line, sentence } of violations) console.error(`src/${file}:${line}: ${sentence}`)
console.log(`layers, purity and locks: ${sources.size} files, ${violations.length} violations`)

const pages = readPages()
const sinks = checkSinks(pages)
for (const { file, line, sentence } of sinks) console.error(`${file}:${line}: ${sentence}`)
console.log(`text stays text: ${pages.size} files, ${sinks.length} violations`)

const inSource = [...sources].map(([file, text]) => [`src/${file}`, text] as const)
const missing = checkBrowsers(new Map([...inSource, ...pages]), readLacking())
for (const { file, line, sentence } of missing) console.error(`${file}:${line}: ${sentence}`)
console.log(`promised browsers: ${missing.length} violations`)
process.exitCode = violations.length + sinks.length + missing.length === 0 ? 0 : 1
