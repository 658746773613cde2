import { describe, expect, it } from 'vitest'
import { installPackages } from '../scripts/debian.js'

const locked = (file: string): string => `E: Could not get lock ${file}. It is held by process 7 (apt-get)`
const unknown = 'E: Unable to locate package chromium'

/** Installs with an apt that gives these results in turn, and the last one from then on. */
async function install(...results: (string | null)[]): Promise<{ ok: boolean; calls: string[]; printed: string }> {
  const calls: string[] = []
  const lines: string[] = []
  const ok = await installPackages(['chromium'], {
    run: ([verb = '']) => {
      calls.push(verb)
      return (results.length > 1 ? results.shift() : results[0]) ?? null
    },
    pause: async () => void calls.push('pause'),
    log: (line) => lines.push(line),
  })
  return { ok, calls, printed: lines.join('\n') }
}

describe('installing a browser with apt', () => {
  it('waits for the lock of the packages and for that of the lists, and says so', async () => {
    const [packages, lists] = [locked('/var/lib/dpkg/lock-frontend'), locked('/var/lib/apt/lists/lock')]
    const { ok, calls, printed } = await install(packages, unknown, lists, null)
    expect(ok).toBe(true)
    expect(calls).toEqual(['install', 'pause', 'install', 'update', 'pause', 'update', 'install'])
    expect(printed).toContain(`waiting for the package manager: ${lists}`)
  })

  it('prints the errors of the update and of the installation', async () => {
    const { ok, printed } = await install(unknown, 'E: Failed to fetch', unknown)
    expect(ok).toBe(false)
    for (const error of ['E: Failed to fetch', unknown]) expect(printed).toContain(error)
  })

  it('gives up on a lock that is never released', async () => {
    const { ok, calls } = await install(locked('/var/lib/dpkg/lock-frontend'))
    expect(ok).toBe(false)
    expect(calls).not.toContain('update')
  })
})
