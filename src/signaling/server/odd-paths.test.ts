import { realpathSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { readMailbox } from '../../command/mailbox-flags.js'
import { newFolder, start } from '../mailbox/test-mailbox.js'

/** Starts a server in a new working directory. Resolves with its warnings. */
async function warningsOf(options: Parameters<typeof start>[0]): Promise<unknown[]> {
  const [before, warn] = [process.cwd(), vi.spyOn(process, 'emitWarning').mockImplementation(() => {})]
  process.chdir(realpathSync(newFolder()))
  onTestFinished(() => {
    process.chdir(before)
    warn.mockRestore()
  })
  await (await start(options)).close()
  return warn.mock.calls.map(([line]) => line)
}

test.each([
  ['~/box', 'home'],
  ['$HOME/box', 'variable'],
  ['false', 'switch'],
  ['1', 'switch'],
  ["'box'", 'quotes'],
  [' box', 'white space'],
  ['boxes  # note', 'comment'],
  ['boxes #note', 'comment'],
  // Windows allows no colon in a name.
  ...(process.platform === 'win32' ? [] : [['s3://ann:sesame@bucket/boxes', 'URL']]),
])('[X5] the directory %s gets a warning with the cause and the absolute path', async (path, cause) => {
  const [line, ...more] = await warningsOf(await readMailbox({}, { COMITY_MAILBOX: path }, { port: 0 }, expect.fail))
  expect([line, more]).toEqual([expect.stringContaining(cause), []])
  expect(line).toContain(resolve(path).replace('ann:sesame@', '***@'))
  expect(line).not.toContain('sesame')
})

test('a state file gets that warning too', async () => {
  expect(await warningsOf({ stateFile: '~/state.json' })).toEqual([expect.stringContaining(join('~', 'state.json'))])
})

test.each(['mailbox', './false', 'boxes~', 'boxes#2'])('[X5] the directory %s gets none', async (directory) => {
  expect(await warningsOf({ mailbox: { directory } })).toEqual([])
})
