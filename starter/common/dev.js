// npm run dev: starts Vite. npm run lan: builds the app on each change, and `comity serve` gives that build to phones,
// which need https. Other arguments, such as --port, go to the program that serves.
import { fork } from 'node:child_process'
import { rm } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { build } from 'vite'

const args = process.argv.slice(2)

if (args.includes('--lan')) {
  const outDir = 'dist-lan'
  // The folder is emptied only now, so that a page that loads during a later build still finds its files.
  await rm(outDir, { recursive: true, force: true })
  const watcher = await build({
    mode: 'development',
    logLevel: 'warn',
    build: { outDir, emptyOutDir: false, watch: {}, sourcemap: true },
  })
  await new Promise((resolve) => watcher.on('event', ({ code }) => code === 'BUNDLE_END' && resolve()))
  watcher.on('event', ({ code }) => code === 'BUNDLE_END' && console.log('Built again: reload the page.'))
  console.log('The address below opens the app. A second device joins a room by the QR code on the page.\n')
  run('comity', ['serve', outDir, '--mailbox', '.mailbox/lan', ...args.filter((arg) => arg !== '--lan')])
} else {
  run('vite', args)
}

/** Runs the program of an installed package, and ends with it. */
function run(name, args) {
  const require = createRequire(import.meta.url)
  const manifest = require.resolve(`${name}/package.json`)
  const child = fork(join(dirname(manifest), require(manifest).bin[name]), args)
  child.on('exit', (code) => process.exit(code ?? 1))
  process.on('SIGTERM', () => child.kill())
}
