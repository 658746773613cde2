import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { decodeJwt, jwtVerify } from 'jose'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { everyNth } from '../../test/thorough.js'
import { roomAddress } from '../client/secret.js'
import { Bench, enterMessage } from '../signaling/test-kit.js'
import { readKeyFile } from './key-file.js'
import { buildProgram, type Program, warningsIn } from './test-program.js'

const bench = new Bench()
let program: Program
beforeAll(async () => {
  program = await buildProgram()
})
afterEach(async () => {
  await bench.dispose()
  program.killAll()
})
afterAll(() => program.remove())

const key = '0123456789abcdef'.repeat(4)
const loopback = { PORT: '0', HOST: '127.0.0.1' }

function fileWith(content: string | Buffer): string {
  const path = join(program.folder, crypto.randomUUID())
  writeFileSync(path, content)
  return path
}

async function outputOf(args: readonly string[], environment: Record<string, string> = {}): Promise<string> {
  const { exited, output } = program.run(args, environment)
  expect([await exited(), output.stderr]).toEqual([0, ''])
  return output.stdout
}

it('makes a private room and a token, with which only that room is entered', async () => {
  const printed = await outputOf(['secret', 'minutes of today'])
  const [, secret = '', address = ''] = /^secret {2}(\w{40})\naddress (\w{32})\n$/.exec(printed) ?? []
  expect(await roomAddress('minutes of today', secret)).toBe(address)
  const token = (await outputOf(['token', '--room', address], { COMITY_TOKEN_KEY: key })).trim()
  const server = program.run(['signal', '--token-key-file', fileWith(`${key}\n`)], {
    ...loopback,
    COMITY_TOKEN_KEY: 'unused',
  })
  await server.firstLine()
  const url = server.output.stdout.trim()
  await bench.entered(url, address, 'ann', { token })
  const other = await bench.raw(url)
  other.send(enterMessage('minutes of today', 'bob', { token }))
  expect(await other.take('error')).toMatchObject({ code: 'unauthorized' })
})

it('makes a token for every room, for a server with the key in its environment', async () => {
  const before = Date.now() / 1_000
  const token = (await outputOf(['token', '--token-key-file', fileWith(key), '--any-room', '--seconds', '600'])).trim()
  expect(decodeJwt(token).exp).toBeGreaterThanOrEqual(before + 600)
  expect(decodeJwt(token).exp).toBeLessThan(Date.now() / 1_000 + 601)
  const server = program.run(['signal'], { ...loopback, COMITY_TOKEN_KEY: key })
  await server.firstLine()
  await bench.entered(server.output.stdout.trim(), 'any', 'ann', { token })
  const without = await bench.raw(server.output.stdout.trim())
  without.send(enterMessage('any', 'bob'))
  expect(await without.take('error')).toMatchObject({ code: 'unauthorized' })
})

it.each<[string[], Record<string, string>, string]>([
  [['signal'], { COMITY_TOKEN_KEY: '' }, 'COMITY_TOKEN_KEY: expected at least 32 bytes'],
  [['signal', '--token-key-file', ''], {}, '--token-key-file: ENOENT'],
  [['token', '--any-room'], {}, 'expected the key'],
  [['token'], {}, 'expected either --room'],
  [['token', '--room', 'a', '--any-room'], {}, 'expected either --room'],
  [['token', '--room', ''], {}, '--room: expected 1 to 256'],
  [['token', '--room', 'a', '--seconds', '1h'], {}, '--seconds: expected a whole number'],
  [['secret'], {}, 'expected one name'],
  [['secret', 'two', 'words'], {}, 'expected one name'],
  [['secret', ''], {}, 'expected a name of 1 to 256'],
])('answers the mistake in %j %j with one line', async (args, environment, message) => {
  const { exited, output } = program.run(args, { ...loopback, ...environment })
  expect([await exited(), output.stdout]).toEqual([1, ''])
  expect(output.stderr).toMatch(new RegExp(`^comity ${args[0]}: ${message}.*\n$`))
})

describe('a file with a key', () => {
  const utf16 = (): Buffer => Buffer.from(`\uFEFF${key}\r\n`, 'utf16le')

  it.each([
    ['CRLF', `${key}\r\n`],
    ['a BOM', `\uFEFF${key}`],
    ['blank lines and spaces', `\r\n \n\t${key} \r\r\n\n`],
    ['UTF-16', utf16()],
    ['UTF-16 in the other byte order', utf16().swap16()],
  ])('reads the same with %s', (_name, content) => {
    expect(readKeyFile('--key', fileWith(content))).toBe(key)
  })

  it.each([
    ['\n', 'one line with the key, got 0'],
    [`# the key\n${key}`, 'one line with the key, got 2'],
    [key.repeat(257), 'a file of at most 16384 bytes'],
  ])('is refused without being repeated, case %#', (content, expected) => {
    expect(() => readKeyFile('--key', fileWith(content))).toThrow(
      expect.objectContaining({ name: 'UsageError', message: `--key: expected ${expected}` }),
    )
  })

  it('of random bytes is refused with the command that makes a key', () => {
    expect(() => readKeyFile('--key', fileWith(Buffer.alloc(32, 0x80)))).toThrow(
      /^--key: line 1 is not UTF-8.*"openssl rand -hex 32"/,
    )
  })

  it.each(
    everyNth(
      [
        [`"${key}"`, 'has quotes'],
        [`'${key}'`, 'has quotes'],
        [`“${key}”`, 'has quotes'],
        [`COMITY_TOKEN_KEY=${key}`, 'begins like NAME='],
        [`export KEY = "${key}"`, 'begins like NAME='],
        [`static-auth-secret=${key}`, 'begins like NAME='],
        [`key: ${key}`, 'begins like NAME='],
        [`${key} # of March`, 'has a comment'],
      ],
      3,
    ),
  )('keeps %s whole as the key, and warns', async (line, fault) => {
    const path = fileWith(`\r\n\r\n${line}\r\n`)
    const { exited, output } = program.run(['token', '--any-room', '--token-key-file', path])
    expect(await exited()).toBe(0)
    await jwtVerify(output.stdout.trim(), Buffer.from(line))
    expect(output.stderr).toMatch(new RegExp(`^comity: --token-key-file: line 3 of "${path}" ${fault}.*\n$`))
    expect(output.stderr).not.toContain('0123456789')
  })

  it.each([`${'Ab1'.repeat(14)}c=`, `${'Ab1'.repeat(14)}==`, `it's a long phrase, with "words" in it`])(
    'has no warning for %s',
    async (line) => {
      const token = await outputOf(['token', '--any-room', '--token-key-file', fileWith(line)])
      await jwtVerify(token.trim(), Buffer.from(line))
    },
  )
})

it('warns of quotes in the variable of the key, and in the secret of TURN', async () => {
  const args = ['signal', '--state', '', '--ice-server', 'turn:127.0.0.1', '--turn-secret-file', fileWith(`'${key}'`)]
  const { output } = program.run(args, { ...loopback, COMITY_TOKEN_KEY: `"${key}"` })
  await expect
    .poll(() => warningsIn(output), { timeout: 20_000 })
    .toMatch(/^comity: COMITY_TOKEN_KEY has quotes.*\ncomity: --turn-secret-file: line 1 of .* has quotes.*\n$/)
})
