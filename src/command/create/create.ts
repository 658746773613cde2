/** The command `comity create`: copies the starter into a new folder, and installs its packages. */
import { cpSync, mkdirSync, readdirSync, renameSync, statSync, writeFileSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import process from 'node:process'
import { readArguments, UsageError } from '../mistake.js'
import { addCloudflare } from './cloudflare.js'
import { settingsOf } from './install-scripts.js'
import { manifestOf, packagesOf, type Template } from './manifest.js'
import { runNpm } from './npm.js'
import { packageRoot, packInto } from './own-package.js'
import { tryPackages } from './trial.js'

const flags = {
  react: { type: 'boolean' },
  team: { type: 'boolean' },
  cloudflare: { type: 'boolean' },
  help: { type: 'boolean', short: 'h' },
} as const

/** What git, editors and file managers put into a folder that its user takes for empty. No starter has these names. */
const harmless = ['.git', '.idea', '.vscode', '.DS_Store', 'Thumbs.db', 'desktop.ini']

const help = `comity create FOLDER [options]

Makes a Vite app with a private room in FOLDER, which has to be new or empty, and installs
its packages with npm. The app gets this copy of Comity, as a tarball in its folder vendor.

  --react        uses React   default plain TypeScript
  --cloudflare   adds npm run deploy, which publishes the app and its server on Cloudflare
  --team         makes a team's app in React, with a server: logins, documents, photos, view-only links
  --help
`

/** Throws `UsageError` for wrong arguments, for a folder that is not empty, if npm fails, and if a package does not load. */
export async function create(args: readonly string[]): Promise<void> {
  const { values, positionals } = readArguments('create', args, flags, true)
  if (values.help) return void process.stdout.write(help)
  const given = readFolder(positionals)
  const folder = resolve(given)
  // PowerShell drops the `--` of `npm run create -- FOLDER --react`. npm then passes the flag on as a setting.
  const isChosen = (flag: 'team' | 'react' | 'cloudflare') =>
    values[flag] || process.env[`npm_config_${flag}`] === 'true'
  const template = (['team', 'react'] as const).find(isChosen) ?? 'plain'
  const hasWorker = isChosen('cloudflare')
  if (hasWorker && template === 'team')
    throw new UsageError("--cloudflare does not go with --team, since a team's server needs Node and a disk")
  process.stdout.write(`Packing Comity for an app in ${folder}\n`)
  writeApp(folder, template, hasWorker)
  process.stdout.write('Installing its packages\n')
  runNpm(['install', '--include=dev', '--no-audit', '--no-fund'], folder, 'The app is written: run npm install in it')
  tryPackages(folder, packagesOf(template))
  process.stdout.write(`
The app is ready. Start it:

  cd ${quoted(given)}
  npm run dev

${template === 'team' ? 'On a server: npm run build, and then npm start' : 'For a phone in your Wi-Fi: npm run lan'}
`)
  if (hasWorker) process.stdout.write('To publish it on Cloudflare: npm run deploy\n')
}

function readFolder([folder, ...more]: readonly string[]): string {
  if (!folder || more.length > 0)
    throw new UsageError('expected one folder, as in comity create my-app. See comity create --help')
  const stats = statSync(resolve(folder), { throwIfNoEntry: false })
  if (stats && !stats.isDirectory()) throw new UsageError(`${JSON.stringify(folder)} is a file: name a new folder`)
  const other = stats && readdirSync(resolve(folder)).find((name) => !harmless.includes(name))
  if (other)
    throw new UsageError(
      `${JSON.stringify(folder)} is not empty, since it has ${JSON.stringify(other)}: name a new folder`,
    )
  return folder
}

function writeApp(folder: string, template: Template, hasWorker: boolean): void {
  mkdirSync(folder, { recursive: true })
  // Packing comes first: if it fails, the folder is still empty, and the command can be repeated.
  const tarball = packInto(join(folder, 'vendor'))
  const parts = template === 'team' ? [template] : ['common', template]
  if (hasWorker) parts.push('cloudflare')
  for (const part of parts) cpSync(join(packageRoot, 'starter', part), folder, { recursive: true, dereference: true })
  for (const file of readdirSync(folder)) {
    if (file.startsWith('_')) renameSync(join(folder, file), join(folder, `.${file.slice(1)}`))
  }
  for (const [file, text] of Object.entries(settingsOf(template))) writeFileSync(join(folder, file), text)
  const base = manifestOf(basename(folder), template, `vendor/${tarball}`)
  const manifest = hasWorker ? addCloudflare(folder, base) : base
  writeFileSync(join(folder, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`)
}

/** A path as one argument of the user's shell. */
function quoted(path: string): string {
  if (/^[\w./-]+$/.test(path)) return path
  return process.platform === 'win32' ? `"${path}"` : `'${path.replaceAll("'", "'\\''")}'`
}
