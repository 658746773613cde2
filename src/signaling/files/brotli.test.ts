import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { brotliDecompressSync } from 'node:zlib'
import { expect, it, onTestFinished } from 'vitest'
import { BrotliCopies } from './brotli.js'

it('makes a copy once, and has space for further files only when a build has deleted earlier ones', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'comity-brotli-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  // The long files take several steps.
  const texts = { old: 'old '.repeat(40_000), next: 'new '.repeat(40_000), short: 'short' }
  for (const [name, text] of Object.entries(texts)) writeFileSync(join(folder, name), text)
  const copies = new BrotliCopies(200_000)
  const get = (name: string) => copies.get(join(folder, name), statSync(join(folder, name)))
  const textOf = (name: string) => () => String(brotliDecompressSync(get(name) ?? ''))

  expect([get('old'), get('next')]).toEqual([undefined, undefined])
  // The line keeps its order, so `next` would be ready before `short`.
  await expect.poll(textOf('short')).toBe(texts.short)
  expect([textOf('old')(), get('next')]).toEqual([texts.old, undefined])
  expect(get('old')).toBe(get('old'))
  rmSync(join(folder, 'old'))
  await expect.poll(textOf('next')).toBe(texts.next)
})
