import { once } from 'node:events'
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest'
import { createSignalingServer, type SignalingServerOptions } from '../server/server.js'
import { within } from '../test-kit.js'
import { lockDirectory } from './directory-lock.js'

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'comity-lock-'))
})
afterEach(() => rmSync(folder, { recursive: true, force: true }))

const start = (directory: string, more: SignalingServerOptions = {}) =>
  createSignalingServer({ port: 0, host: '127.0.0.1', mailbox: { directory }, ...more })

it('[X5] a second server on a directory starts when the first has closed, also under another name', async () => {
  const [directory, link] = [join(folder, 'boxes'), join(folder, 'link')]
  const old = await start(directory)
  onTestFinished(() => old.close())
  symlinkSync(directory, link, 'junction')
  const next = start(link)
  const [warning] = await within(Promise.race([once(process, 'warning'), next.then(() => [])]), 'a warning')
  expect(warning?.message).toMatch(/another server uses .*link\. Waiting up to 30 s/)
  await old.close()
  const server = await next
  await expect(lockDirectory(directory, 0)).rejects.toMatchObject({ code: 'EBUSY' })
  await server.close()
})

it('a start that fails leaves the directory free', async () => {
  const [directory, stateFile] = [join(folder, 'boxes'), join(folder, 'state.json')]
  writeFileSync(stateFile, 'no state')
  await expect(start(directory, { stateFile })).rejects.toThrow('state.json')
  await expect(start(directory, { port: -1 })).rejects.toThrow(RangeError)
  const unlock = await lockDirectory(directory, 0)
  unlock()
})
