/** `npm run build:demo [-- --out FOLDER]`: writes the demo as files for a static host. Its devices meet by pairing. */
import { mkdir, writeFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import process from 'node:process'
import { readOptions } from '../scripts/command-line.js'
import { root } from '../scripts/tree.js'
import { buildDemo } from './build.js'

const usage = 'npm run build:demo [-- --out FOLDER]\n\nThe default folder is demo/dist. Other files in it stay.'
const { values } = readOptions({ usage, options: { out: { type: 'string' } } })
// npm runs a script in the repository's root, and names the folder in which it was called.
const folder = values.out ? resolve(process.env['INIT_CWD'] ?? '', values.out) : join(root, 'demo/dist')

try {
  for (const [path, { body }] of await buildDemo('static')) {
    const file = join(folder, path)
    await mkdir(dirname(file), { recursive: true })
    await writeFile(file, body)
  }
  console.log(`The demo is in ${folder}. Copy it to any folder of a host with https.`)
} catch (error) {
  console.error(`build:demo: ${error instanceof Error ? error.message : String(error)}`)
  process.exitCode = 1
}
