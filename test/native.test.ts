import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'

it('Node loads the sources itself, and a stack trace has their lines and columns', async () => {
  const { checkRoomName } = await import('../src/client/options.js')
  const error = await (async () => checkRoomName(7))().catch((error) => error)
  // Vitest's runner names a path, and Node a URL.
  const [, url = '', line, column] = /\((file:.*):(\d+):(\d+)\)/.exec(error.stack) ?? []
  expect(url).toBe(new URL('../src/client/options.ts', import.meta.url).href)
  const text = readFileSync(new URL(url), 'utf8').split('\n')[Number(line) - 1]
  expect(text?.slice(Number(column) - 1)).toMatch(/^new TypeError\(.*expected a string/)
})
