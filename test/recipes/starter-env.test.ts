/** The starter's build reads `.env.production` as editors and shells save it, or names what is wrong. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { build, createLogger, type Plugin, type Rolldown } from 'vite'
import { expect, it } from 'vitest'
import { root } from '../../scripts/tree.js'
import { temporaryPath } from '../../src/storage/lmdb/test-directories.js'

// The starter has compiler options of its own, so `tsc` must not follow this import.
const { meeting }: { meeting(): Plugin } = await import(join(root, 'starter/common/meeting.ts'))

/** Builds a script that only reads its settings. Resolves with what it has read, and what the build has said. */
async function buildWith(production: string | Buffer, others: Record<string, string> = {}) {
  const folder = temporaryPath()
  const main = 'report({ ...MEETING, hasRelays: Boolean(import.meta.env.VITE_RELAYS) })'
  for (const [name, text] of Object.entries({ '.env.production': production, 'main.js': main, ...others }))
    writeFileSync(join(folder, name), text)
  const result = { said: '', meeting: {} }
  const { output } = (await build({
    root: folder,
    logLevel: 'silent',
    customLogger: { ...createLogger('silent'), info: (text) => (result.said += text) },
    plugins: [meeting()],
    build: { write: false, rolldownOptions: { input: join(folder, 'main.js') } },
  })) as Rolldown.RolldownOutput
  new Function('report', output[0].code)((meeting: object) => (result.meeting = meeting))
  return result
}

const clean = 'VITE_RELAYS=wss://a.test,wss://b.test\nVITE_SIGNALING=\nVITE_STUN=stun:c.test:3478\n'
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le')

it.each([
  ['nothing unusual', clean],
  ['lines of spaces', `# Relays\n  \n${clean.replaceAll('\n', '\n \t\n')}`],
  ['spaces at the ends of lines', clean.replaceAll('\n', ' \r\n')],
  ['indented comments', clean.replaceAll('VITE', '  # a note\n\tVITE')],
  ['a BOM', `\ufeff${clean}`],
  ['CR alone', `# a comment\n${clean}`.replace(/\r?\n/g, '\r')],
  ['UTF-16', utf16(`\ufeff${clean}`)],
  ['UTF-16 with the high byte first', utf16(`\ufeff${clean}`).swap16()],
  ['UTF-16 behind UTF-8, from >> in PowerShell', Buffer.concat([Buffer.from('VITE_RELAYS=\n'), utf16(clean)])],
  ['semicolons', clean.replace(',', ';')],
  ['a quoted list on two lines', clean.replace(/(wss.*),(.*)/, '"$1,\n  $2" # ours')],
  ['a variable in a value', `export FIRST_RELAY = wss://a.test\n${clean.replace('wss://a.test', '$FIRST_RELAY')}`],
])('the page gets all values of a file with %s', async (_what, file) => {
  const { meeting, said } = await buildWith(file)
  expect(meeting).toMatchObject({ servers: [], relays: ['wss://a.test', 'wss://b.test'], stun: ['stun:c.test:3478'] })
  expect(meeting).toMatchObject({ hasRelays: true })
  expect(said).toContain('Pages meet through the relay wss://a.test and the relay wss://b.test.')
})

it('a local file overrides a file with a BOM', async () => {
  const { meeting } = await buildWith(`\ufeff${clean}`, { '.env.production.local': 'VITE_RELAYS=wss://mine.test' })
  expect(meeting).toMatchObject({ relays: ['wss://mine.test'] })
})

it.each([
  ['VITE_STUN=stun://c.test', 'VITE_STUN: expected stun:HOST or stun:HOST:PORT, got stun://c.test'],
  ['VITE_STUN=stun:c.test?transport=udp', 'VITE_STUN: expected stun:HOST'],
  ['VITE_STUN=stun:c.test:99999', 'VITE_STUN: stun:c.test:99999 is not a valid URL'],
  ['VITE_RELAYS=wss://', 'VITE_RELAYS: wss:// is not a valid URL'],
  ['VITE_RELAYS=wss://a.test,\nwss://b.test', '.env.production, line 2: expected NAME=value'],
  ['\nVITE_RELAYS: wss://a.test', '.env.production, line 2: expected NAME=value'],
])('the build fails for %j, and says why', async (file, words) => {
  await expect(buildWith(file)).rejects.toThrow(words)
})
