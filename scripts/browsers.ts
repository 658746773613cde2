/**
 * `npm run browsers`: installs the browsers and the Redis that are missing, and prints which ones the tests will drive. Tests only
 * look for them, so two of them never compete for the package manager. Fails without Chromium; tests that need
 * Firefox, WebKit or Redis are skipped without them. With `--chromium`, and in `npm test`, it leaves these out.
 */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import process from 'node:process'
import { chosenPart } from '../test/parts.js'
import { findChromium, noChromium } from './chromium.js'
import { canInstallPackages, installPackages } from './debian.js'
import { findFirefox } from './firefox.js'
import { findHeadlessShell } from './headless-shell.js'
import { noMosquitto, provideMosquitto } from './mosquitto.js'
import { whyNoNamespace } from './namespace.js'
import { noNginx, provideNginx } from './nginx.js'
import { findPython, noPython } from './python.js'
import { findRedis, noRedis, redisPackages } from './redis.js'
import { root } from './tree.js'
import { findWebKit, webkitPackages } from './webkit.js'

const isChromiumChosen = Boolean(process.env['CHROMIUM_PATH'])
const chromium = isChromiumChosen ? findChromium() : ((await provide(findChromium, ['chromium'])) ?? download())
if (chromium === null) {
  console.error(noChromium())
  process.exit(1)
}
console.log(`${chromium.version} at ${chromium.path}`)

const isChromiumOnly = process.argv.includes('--chromium')
if (!isChromiumOnly && !isChromiumChosen) await provide(findHeadlessShell, ['chromium-headless-shell'])

if (!isChromiumOnly && chosenPart() !== 'main') {
  const firefox = process.env['FIREFOX_PATH'] ? findFirefox() : await provide(findFirefox, ['firefox-esr'])
  if (firefox) console.log(`${firefox.version} at ${firefox.path}`)
  else console.warn('NO FIREFOX: its tests are skipped. Install it (apt-get install firefox-esr) or set FIREFOX_PATH.')

  const webkit = await provide(findWebKit, webkitPackages)
  if (webkit) console.log(`${webkit.version} at ${webkit.driver}`)
  else console.warn(`NO WEBKIT: its tests are skipped. On Debian: apt-get install ${webkitPackages.join(' ')}`)

  const redis = process.env['REDIS_SERVER_PATH'] ? findRedis() : await provide(findRedis, redisPackages)
  if (redis) console.log(`${redis.version} at ${redis.path}`)
  else console.warn(noRedis)

  const mosquitto = await provideMosquitto()
  if (mosquitto) console.log(`mosquitto at ${mosquitto}`)
  else console.warn(noMosquitto)

  const nginx = await provideNginx()
  if (nginx) console.log(`nginx at ${nginx}`)
  else console.warn(noNginx)

  if (!(await provide(findPython, ['python3']))) console.warn(noPython)

  const hasNamespace = await provide(() => (whyNoNamespace() ? null : true), ['iproute2'])
  if (!hasNamespace) console.warn(`NO WORKERD: its tests are skipped, since ${whyNoNamespace()}`)
}

/** What `find` returns, after installing the packages if it found nothing. */
async function provide<T>(find: () => T | null, packages: readonly string[]): Promise<T | null> {
  return find() ?? (canInstallPackages() && (await installPackages(packages)) ? find() : null)
}

/** Playwright's own Chromium, which needs no root. */
function download(): ReturnType<typeof findChromium> {
  const args = ['install', '--no-shell', 'chromium']
  console.log(`playwright ${args.join(' ')}`)
  const playwright = join(root, 'node_modules/@playwright/test/cli.js')
  const { error } = spawnSync(process.execPath, [playwright, ...args], { stdio: ['ignore', 'inherit', 'inherit'] })
  if (error) console.error(error.message)
  return findChromium()
}
