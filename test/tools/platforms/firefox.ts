/** Old releases of Firefox. No driver supports them, so the pages run by themselves and post their results. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import process from 'node:process'
import { json } from 'node:stream/consumers'
import { firefoxPreferences } from '../../../scripts/firefox.js'
import { killGroup } from '../../../scripts/processes.js'
import { readOwnManifest } from '../../../src/command/create/own-package.js'
import { createSignalingServer } from '../../../src/signaling/index.js'
import { expect } from '../desk.js'
import { ours, type Project } from '../project.js'
import type { Tool } from '../table.js'
import { fromConda, Skipped } from './conda.js'

const together = { furtherDials: 0, text: 'xx', hasUnsentWork: false }
const refusal = expect.stringMatching(/^UnsupportedError: .*indexedDB\.databases/)
const withoutList = { ...together, export: refusal, forget: refusal, note: 'stored' }

export const firefoxes = {
  firefox96: firefox(96, { error: expect.stringMatching(/^UnsupportedError: .*update it/) }),
  firefox97: firefox(97, withoutList),
  firefox115: firefox(115, withoutList),
  firefox126: firefox(126, { ...together, export: 'ok', forget: 'ok', note: null }),
}

function firefox(version: number, expected: object): Tool {
  const { devDependencies } = readOwnManifest()
  return {
    packages: ['yjs', 'y-protocols', 'y-indexeddb'].map((name) => `${name}@${devDependencies[name]}`),
    async check(project) {
      const program = join(await fromConda(project, `firefox=${version}`), 'firefox')
      const { text } = await project.try(program, '--version')
      if (text.includes('libdbus-glib')) throw new Skipped('needs the package libdbus-glib-1-2')
      project.write('main.js', readFileSync(new URL('firefox-page.js', import.meta.url), 'utf8'))
      await project.run(ours('vite'), 'build')
      expect(await runPages(project, program)).toEqual([expected, expected])
    },
  }
}

/** Opens the built page at two origins, which share no storage. Resolves with both reports. */
async function runPages(project: Project, program: string): Promise<unknown[]> {
  const reports: unknown[] = []
  const collector = createServer(async (request, response) => {
    if (request.url === '/report') reports.push(await json(request))
    response.end()
  })
  await once(collector.listen(0, '127.0.0.1'), 'listening')
  const { port } = collector.address() as AddressInfo
  const mailbox = { directory: join(project.folder, '.mailbox') }
  const signaling = await createSignalingServer({ port: 0, host: '127.0.0.1', mailbox })
  const query = new URLSearchParams({ signaling: signaling.url, report: `http://127.0.0.1:${port}/report` })
  const urls = [await project.serve('dist'), await project.serve('dist')].map((url) => `${url}?${query}`)
  const child = spawn(program, ['--headless', '--no-remote', '--profile', writeProfile(project, port), ...urls], {
    env: { ...process.env, HOME: project.folder },
    stdio: 'ignore',
    detached: true,
  })
  const ended = once(child, 'exit')
  try {
    await expect.poll(() => reports).toHaveLength(2)
    return reports
  } finally {
    killGroup(child)
    await ended
    collector.close()
    await signaling.close()
  }
}

/** Returns the profile's folder. Firefox's requests to its makers end at `proxyPort` on loopback. */
function writeProfile(project: Project, proxyPort: number): string {
  const preferences = {
    ...firefoxPreferences,
    'network.proxy.type': 1,
    'network.proxy.http': '127.0.0.1',
    'network.proxy.http_port': proxyPort,
    'network.proxy.ssl': '127.0.0.1',
    'network.proxy.ssl_port': proxyPort,
    'network.proxy.failover_direct': false,
    'network.proxy.allow_bypass': false,
    'network.captive-portal-service.enabled': false,
    'network.connectivity-service.enabled': false,
    'network.dns.disablePrefetch': true,
    'network.trr.mode': 5,
    'datareporting.policy.dataSubmissionEnabled': false,
    'browser.startup.homepage_override.mstone': 'ignore',
  }
  const lines = Object.entries(preferences).map(([name, value]) => `user_pref("${name}", ${JSON.stringify(value)});\n`)
  project.write('.profile/user.js', lines.join(''))
  return join(project.folder, '.profile')
}
