import { expect, it } from 'vitest'
import { withoutInvariants } from '../scripts/invariants.js'
import { bundleWorker } from '../scripts/worker-bundle.js'

it('a built module runs no invariant, and keeps its lines and columns', () => {
  const code = ['// …', 'if (true) invariant: ran.push(', "  'invariant')", "other: ran.push('invariant: no')"].join(
    '\n',
  )
  const built = withoutInvariants('module.js', code)
  const ran: string[] = []
  new Function('ran', built)(ran)
  expect(ran).toEqual(['invariant: no'])
  const widths = (text: string) => text.split('\n').map((line) => line.length)
  expect(widths(built)).toEqual(widths(code))
})

it('the worker has the assertions of the core, and no invariant', async () => {
  const { code } = await bundleWorker({ minify: false })
  expect(code).toMatch(/\bassert\d*\(/)
  expect(code).not.toMatch(/\binvariant:/)
})
