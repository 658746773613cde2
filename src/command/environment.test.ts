import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest'
import { readEnvironment } from './environment.js'
import { buildProgram, type Program, warningsIn } from './test-program.js'

let program: Program
beforeAll(async () => {
  program = await buildProgram()
})
afterEach(() => program.killAll())
afterAll(() => program.remove())

it.each(['box\r', ' box ', '"box"', "'box'", '"box" \r'])('takes %j for box', (value) => {
  const names = ['COMITY_MAILBOX', 'COMITY_REDIS_URL', 'COMITY_SECRET', 'ICE_SERVERS', 'STUN']
  const all = (text: string) => Object.fromEntries(names.map((name) => [name, text]))
  expect(readEnvironment(all(value))).toEqual(all('box'))
})

it.each(["ann's box", '"a", "b"', ''])('leaves %j as it is', (value) => {
  expect(readEnvironment({ COMITY_MAILBOX: value })).toEqual({ COMITY_MAILBOX: value })
})

it('a server starts with quotes and CRLF in each setting, and uses the clean names', async () => {
  const folder = join(program.folder, 'clean')
  mkdirSync(folder)
  writeFileSync(join(folder, 'turn'), 'a'.repeat(32))
  const settings = {
    ...{ PORT: '0', HOST: '127.0.0.1', ORIGINS: 'https://app.example.org', TRUST_PROXY: '1', STUN: '' },
    ...{ COMITY_MAILBOX: join(folder, 'box'), STATE_FILE: join(folder, 'state.json') },
    ...{ ICE_SERVERS: 'turn:127.0.0.1', TURN_SECRET_FILE: join(folder, 'turn') },
  }
  const environment = Object.fromEntries(Object.entries(settings).map(([name, value]) => [name, `"${value}"\r`]))
  const cli = program.run(['signal'], environment)
  await cli.firstLine()
  expect([cli.output.stdout, warningsIn(cli.output)]).toEqual([expect.stringMatching(/^ws:\/\/127\.0\.0\.1:/), ''])
  expect(readdirSync(folder)).toContain('box')
})

// Windows allows no such name.
it.skipIf(process.platform === 'win32')('keeps a folder and a key with a stray CR, and names the cause', async () => {
  const box = join(program.folder, 'box')
  mkdirSync(`${box}\r`)
  const key = 'k'.repeat(40)
  const settings = { PORT: '0', HOST: '127.0.0.1', COMITY_MAILBOX: `${box}\r`, COMITY_TOKEN_KEY: `${key}\r` }
  const cli = program.run(['signal'], settings)
  await cli.firstLine()
  await expect.poll(() => cli.output.stderr).toMatch(/box\\r" has white space/)
  expect(cli.output.stderr).toMatch(/COMITY_TOKEN_KEY has white space/)
  expect([existsSync(box), cli.output.stderr.includes(key)]).toEqual([false, false])
})
