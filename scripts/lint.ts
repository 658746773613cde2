/** The part of the lint that is ours: the layer table, the purity of the core, the browser's own locks, and text that stays text in pages. Biome does the rest. */
import { checkLayers } from './layers.js'
import { checkLocks } from './lint-locks.js'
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
process.exitCode = violations.length + sinks.length === 0 ? 0 : 1
