/** `npm run test:network`: runs the files of `situations/`, each in a process and a lab of its own. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { basename, join } from 'node:path'
import process from 'node:process'
import { readOptions } from '../../scripts/command-line.js'
import { resolveFlag, root } from '../../scripts/tree.js'
import { prepareMachine } from './lab/machine.js'

const folder = join(root, 'test/network/situations')
const all = readdirSync(folder)
  .filter((file) => file.endsWith('.ts'))
  .map((file) => basename(file, '.ts'))
const usage = `npm run test:network [-- NAME ...]\n\nNames: ${all.join(', ')}. Without one, all of them run.`
const { names } = readOptions({ usage, options: {}, names: all })

const obstacle = await prepareMachine()
if (obstacle !== null) {
  console.error(`test:network: ${obstacle}`)
  process.exit(2)
}

const interrupted = new AbortController()
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interrupted.abort())

const failed: string[] = []
for (const name of names.length > 0 ? names : all) {
  console.log(`\n${name}`)
  const args = [resolveFlag, join(folder, `${name}.ts`)]
  const child = spawn(process.execPath, args, { stdio: 'inherit' })
  interrupted.signal.onabort = () => child.kill()
  const [code] = await once(child, 'exit')
  if (interrupted.signal.aborted) process.exit(2)
  if (code !== 0) failed.push(name)
}
console.log(failed.length > 0 ? `\nfailed: ${failed.join(', ')}` : '\nall passed')
process.exitCode = failed.length > 0 ? 1 : 0
