import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { buildProgram } from './test-program.js'

let program: Awaited<ReturnType<typeof buildProgram>>
beforeAll(async () => {
  program = await buildProgram()
})
afterAll(async () => {
  program.killAll()
  await program.remove()
})

describe('comity', () => {
  it('lists its commands', async () => {
    const { exited, output } = program.run([])
    expect(await exited()).toBe(0)
    for (const name of ['signal', 'token', 'secret', 'demo', 'bench'])
      expect(output.stdout).toMatch(new RegExp(`^  ${name} `, 'm'))
  })

  it.each([
    [['dmo'], 'comity: there is no command "dmo". See comity --help\n'],
    [['demo', '--speed', 'fast'], 'comity demo: --speed: expected a number above 0, at most 100, got "fast"\n'],
    [['demo', '--sped', '2'], "comity demo: Unknown option '--sped'. See comity demo --help\n"],
    [['bench', '--seconds', '0'], 'comity bench: --seconds: expected a number above 0, at most 60, got "0"\n'],
  ])('answers the mistake in %j with one line', async (args, stderr) => {
    const { exited, output } = program.run(args)
    expect(await exited()).toBe(1)
    expect(output).toEqual({ stdout: '', stderr })
  })

  it('measures consensus and commands', async () => {
    const { exited, output } = program.run(['bench', '--seconds', '0.02'])
    expect(await exited()).toBe(0)
    const rates = [...output.stdout.matchAll(/([\d,]+) a second/g)].map(([, rate = '']) =>
      Number(rate.replaceAll(',', '')),
    )
    expect(rates).toHaveLength(5)
    expect(Math.min(...rates)).toBeGreaterThan(0)
  })
})
