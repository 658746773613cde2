/** Runs programs side by side, and prints their output as if they had run one after the other. */
import { spawn } from 'node:child_process'
import process from 'node:process'
import { PassThrough, type Readable } from 'node:stream'
import { root } from './tree.js'

/** How long the streams of a program that has ended are still read, ms. Its own output is in the pipes by then. */
const lastOutputWithin = 1_000

export interface Program {
  readonly name: string
  readonly command: readonly [program: string, args: readonly string[]]
  /** Added to the environment of this process. */
  readonly env?: Readonly<Record<string, string>>
}

interface Running {
  /** Both streams of the program between a heading and a last line, which ends it. */
  readonly output: Readable
  readonly isOk: Promise<boolean>
}

/**
 * Resolves with whether each program has succeeded, when all have ended. A failure stops none of the others: a test
 * runner that is killed leaves its browsers and servers behind.
 */
export async function runTogether(
  programs: readonly Program[],
  print: (text: string) => void = (text) => void process.stdout.write(text),
): Promise<boolean[]> {
  const running = programs.map(start)
  for (const { output } of running) for await (const text of output) print(text)
  return Promise.all(running.map(({ isOk }) => isOk))
}

function start({ name, command, env }: Program): Running {
  const output = new PassThrough({ encoding: 'utf8' })
  output.write(`\n── ${name} ──\n`)
  const started = performance.now()
  const child = spawn(...command, { cwd: root, stdio: ['ignore', 'pipe', 'pipe'], env: { ...process.env, ...env } })
  // No `pipe`: it would stop a program whose output is not printed yet.
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', (text) => output.write(text))
  child.on('error', (error) => output.write(`${command[0]} did not start: ${error.message}\n`))
  // A process that the program has left running may hold the streams open.
  child.on('exit', () => {
    const release = (): void => {
      child.stdout.destroy()
      child.stderr.destroy()
    }
    setTimeout(release, lastOutputWithin).unref()
  })
  const isOk = new Promise<boolean>((resolve) => {
    child.on('close', (status) => {
      const seconds = ((performance.now() - started) / 1000).toFixed(1)
      output.end(`── ${name}: ${status === 0 ? 'ok' : 'failed'}, ${seconds} s\n`)
      resolve(status === 0)
    })
  })
  return { output, isOk }
}
