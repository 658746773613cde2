import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { describe, expect, it, onTestFinished } from 'vitest'
import { chooseFastNode } from '../scripts/fast-node.js'

/** A machine whose PATH has only a `micromamba` that is this shell script, or nothing. */
function machine(script?: string) {
  const PATH = mkdtempSync(join(tmpdir(), 'comity-node-'))
  onTestFinished(() => rmSync(PATH, { recursive: true }))
  const setMicromamba = (text: string) =>
    writeFileSync(join(PATH, 'micromamba'), `#!/bin/sh\nPATH="${process.env['PATH']}"\n${text}`, { mode: 0o755 })
  if (script) setMicromamba(script)
  return { setMicromamba, choose: (version = '20.19.0') => chooseFastNode(join(PATH, 'cache'), { PATH }, version) }
}

/** Its fifth argument is the prefix. */
const installs = `mkdir -p "$5/bin"; cd "$5/bin"; printf '#!/bin/sh\\necho v24.1.0' > node; chmod +x node; cp node npm`
const fails = 'echo "a warning\nno route" >&2; exit 1'

describe.skipIf(process.platform === 'win32')('the Node of the unit stage', () => {
  it('is installed once, and replaces no other program', () => {
    const { choose, setMicromamba } = machine(installs)
    const { env, line } = choose()
    expect(line).toBe('The unit tests run on Node 24.1.0 from conda-forge.')
    expect(execFileSync('node', { env, encoding: 'utf8' })).toBe('v24.1.0\n')
    expect(() => execFileSync('npm', { env })).toThrow(/ENOENT/)
    setMicromamba(fails)
    expect(choose()).toEqual({ env, line })
  })

  it.each([
    ['is new enough', '26.0.0', installs, /Node 26.0.0\.$/],
    [
      'has no micromamba',
      '20.19.0',
      undefined,
      /Node 20.19.0, since Node 24 needs micromamba, which is not in PATH\.$/,
    ],
    ['fails in the install', '22.12.0', `${installs}; ${fails}`, /did not install Node 24: no route\.$/],
    ['installs one that does not start', '20.19.0', 'exit 0', /since the installed Node 24 does not start\.$/],
  ])("is the machine's if that %s", (_, version, script, line) => {
    expect(machine(script).choose(version)).toEqual({ env: {}, line: expect.stringMatching(line) })
  })
})
