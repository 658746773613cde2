import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { expect, it, onTestFinished } from 'vitest'
import { type Program, runTogether } from '../scripts/steps.js'

function node(name: string, source: string, env: Record<string, string> = {}): Program {
  return { name, command: [process.execPath, ['-e', source]], env }
}

/** The results, and the printed lines without their times. */
async function run(...programs: Program[]): Promise<{ results: boolean[]; lines: string[] }> {
  let printed = ''
  const results = await runTogether(programs, (text) => {
    printed += text
  })
  const lines = printed.replace(/, [\d.]+ s$/gm, '').split('\n')
  return { results, lines: lines.filter(Boolean) }
}

it('runs programs side by side to their ends, and prints them in order, however much a later one writes', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'comity-steps-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const env = { FLAG: join(folder, 'flag') }
  const waits = 'const timer = setInterval(() => fs.existsSync(process.env.FLAG) && clearInterval(timer), 10)'
  const writes = `process.stderr.write('é'.repeat(1e6) + '\\n', () => fs.writeFileSync(process.env.FLAG, ''))`
  const { results, lines } = await run(
    node('first', `${waits}; process.on('exit', () => fs.writeSync(1, 'last words\\n'))`, env),
    node('second', `process.exitCode = 3; ${writes}`, env),
  )
  expect(results).toEqual([true, false])
  expect(lines.map((line) => line.replace('é'.repeat(1e6), 'all of it'))).toEqual([
    '── first ──',
    'last words',
    '── first: ok',
    '── second ──',
    'all of it',
    '── second: failed',
  ])
})

it('counts a program that does not start as failed, and says why', async () => {
  expect(await run({ name: 'absent', command: ['comity-no-such-program', []] })).toEqual({
    results: [false],
    lines: ['── absent ──', expect.stringMatching(/did not start: .*ENOENT/), '── absent: failed'],
  })
})

it('does not wait for a process that a program has left running', async () => {
  const { results, lines } = await run(
    node(
      'parent',
      `const child = child_process.spawn(process.execPath, ['-e', 'setInterval(() => {}, 1000)'], { stdio: 'inherit', detached: true })
       child.unref()
       console.log(String(child.pid))`,
    ),
  )
  expect([results, process.kill(Number(lines[1]))]).toEqual([[true], true])
})
