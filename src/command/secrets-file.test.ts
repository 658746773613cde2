import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { newSecret } from '../shared/secret.js'
import { type PrivateRoom, readSecrets } from './secrets-file.js'

const folder = mkdtempSync(join(tmpdir(), 'comity-secrets-'))
afterAll(() => rmSync(folder, { recursive: true }))

const room = { name: 'Büro', secret: await newSecret('Büro') }
const [first, second] = ['# rooms\r\n', `${room.secret} ${room.name}\r\n`]
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le')
const utf32 = (text: string): Buffer => Buffer.from(Uint32Array.from(text, (letter) => letter.charCodeAt(0)).buffer)

async function roomsIn(...parts: readonly Buffer[]): Promise<PrivateRoom[]> {
  const path = join(folder, crypto.randomUUID())
  writeFileSync(path, Buffer.concat(parts))
  return [...(await readSecrets(path)).values()]
}

it.each([
  ['UTF-8 with a byte order mark', [Buffer.from(`\uFEFF${second}`)]],
  ['two such files in one', [Buffer.from(`\uFEFF${first}\uFEFF${second}`)]],
  ['UTF-16', [utf16(`\uFEFF${first}${second}`)]],
  ['UTF-16 in the other byte order', [utf16(`\uFEFF${first}${second}`).swap16()]],
])('reads %s', async (_name, parts) => {
  expect(await roomsIn(...parts)).toEqual([room])
})

it.each([
  ['Windows-1252', [Buffer.from(first + second, 'latin1')], 'line 2 is not UTF-8, and may be Windows-1252'],
  ['UTF-16 without a byte order mark', [utf16(first + second)], 'line 1 has zero bytes, as UTF-16'],
  ['UTF-16 that was appended to UTF-8', [Buffer.from(first), utf16(second)], 'line 2 has zero bytes, as UTF-16'],
  ['UTF-8 that was appended to UTF-16', [utf16(`\uFEFF${first}`), Buffer.from(`${second}\n`)], 'line 2 is not UTF-16'],
  ['the same, of an even length', [utf16(`\uFEFF${first}`), Buffer.from(second)], 'line 2 is not UTF-16'],
  ['UTF-32', [utf32(`\uFEFF${second}`)], 'the file is UTF-32'],
])('says what is wrong with %s', async (_name, parts, fault) => {
  const error: Error = await roomsIn(...parts).catch((error) => error)
  expect(error.name).toBe('UsageError')
  expect(error.message).toMatch(new RegExp(`^--secrets: ${fault}.*: save the file as UTF-8$`))
  expect(error.message).not.toContain(room.secret)
})
