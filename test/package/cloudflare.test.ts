/** Makes an app with `--cloudflare`, and runs the tests of `test/cloudflare` on it. They print their own report. */
import process from 'node:process'
import { expect, it, onTestFinished } from 'vitest'
import { runClosed, whyNoNamespace } from '../../scripts/namespace.js'
import { createApp } from '../cloudflare/app.js'
import { ours, Project } from '../tools/project.js'

it('[X6] the bundle of a deploy passes its tests on workerd', { timeout: 1_200_000 }, async ({ skip, signal }) => {
  const reason = whyNoNamespace()
  if (reason) skip(reason)
  const maker = new Project()
  onTestFinished(() => maker.remove())
  const args = [
    ours('vitest'),
    'run',
    '--config',
    'test/cloudflare/vitest.config.ts',
    '-t',
    process.env['COMITY_CASE'] ?? '.',
  ]
  expect(await runClosed(args, await createApp(maker), signal)).toBe(0)
})
