/** `npm run soak`: as many seeds as the time allows, on both cores. */

import { fork } from 'node:child_process'
import { appendFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { readOptions } from '../../scripts/command-line.js'
import { CoverageTable } from '../../src/simulation/doubles/coverage.js'
import { runVariables } from '../variables/run.js'
import type { DayOptions } from './days/day.js'
import { soakDays, soakOneDay } from './days/soak.js'
import { type Lines, listUnexecuted, mergeLines, watchExecution } from './executed.js'
import { runFullSweeps } from './full-sweeps.js'
import { writeHistory } from './linearizability/history.js'
import { runNights } from './nights/nights.js'
import { type RunOptions, runSeed } from './run.js'
import { allPrimitives } from './users/workload.js'

interface Verdict {
  readonly seed: number
  readonly violation: string | null
  readonly virtualMs: number
  readonly checked: number
  readonly undecided: number
  /** JSON lines, if they are wanted. */
  readonly history: string | null
  readonly coverage: readonly (readonly [string, number])[]
}

/** A child process sends the verdict of each run, and at the end the lines that it has executed. */
type Message = Verdict | { readonly executed: Lines }

const usage = `npm run soak                         500 seeds from 1
npm run soak -- --minutes 30         seeds until the time is over
npm run soak -- --from 5000 --seeds 200
npm run soak -- --chaos 90000        faults for 90 s of virtual time in each run
npm run soak -- --all-primitives     every run has users of every primitive
npm run soak -- --keeper             every run has a keeper
npm run soak -- --seed 42 --trace    one seed, with everything that happens in it
npm run soak -- --history FILE       and writes what the users did, as JSON lines
npm run soak -- --coverage           and shows how often each fault and branch was hit, and which lines of the core and
                                     the host no run has executed
npm run soak -- --variables          variables in a world of their own (test/variables); also with --seed, --seeds, --minutes
npm run soak -- --nights             weeks of people who are seldom online together; also with --seed, --seeds, --minutes
npm run soak -- --nights --keeper --seeds 1000   every week has a keeper
npm run soak -- --nights --games --seeds 1000    every week has a game
npm run soak -- --nights --guests --seeds 1000   every week has a game with guests
npm run soak -- --nights --reopens --seeds 1000  pages have partition: 'reopen', and links stall in merges
npm run soak -- --nights --forgets --seeds 1000  browsers call forget() in every week
npm run soak -- --nights --mailbox --seeds 100   pages have a mailbox, and crash at the steps of its requests
npm run soak -- --nights --mailbox --box changes   the same, and also their small rooms send changes
npm run soak -- --nights --turns --seeds 100     pages have a mailbox, come in turn, and leave once their work is saved
npm run soak -- --days --seeds 200   days of people with phones and a mailbox, on one core; also with --seed, --from, --minutes
npm run soak -- --days --party 5     with so many people, from 2 to 5
npm run soak -- --days --box changes also their small rooms send changes
npm run soak -- --days --no-gaps     without short gaps, blocked pages and slow uploads
npm run soak -- --days --stories 50  tells so many stories for each broken rule. Default: 1
npm run soak -- --sweeps             the unit tests that CI runs in part, with all their seeds, instants and sizes
npm run soak -- --sweeps --only reducer   those whose path contains this text
npm run soak -- --cores 1`

const { values } = readOptions({
  usage,
  options: {
    seeds: { type: 'string', default: '500' },
    from: { type: 'string', default: '1' },
    minutes: { type: 'string' },
    chaos: { type: 'string' },
    seed: { type: 'string' },
    trace: { type: 'boolean', default: false },
    history: { type: 'string' },
    coverage: { type: 'boolean', default: false },
    variables: { type: 'boolean', default: false },
    nights: { type: 'boolean', default: false },
    days: { type: 'boolean', default: false },
    sweeps: { type: 'boolean', default: false },
    only: { type: 'string', default: '' },
    party: { type: 'string' },
    box: { type: 'string' },
    'no-gaps': { type: 'boolean', default: false },
    stories: { type: 'string', default: '1' },
    'all-primitives': { type: 'boolean', default: false },
    forgets: { type: 'boolean', default: false },
    reopens: { type: 'boolean', default: false },
    mailbox: { type: 'boolean', default: false },
    turns: { type: 'boolean', default: false },
    guests: { type: 'boolean', default: false },
    games: { type: 'boolean', default: false },
    keeper: { type: 'boolean', default: false },
    cores: { type: 'string', default: '2' },
    /** For child processes only: "1/2" runs every second seed. */
    shard: { type: 'string' },
  },
  numbers: ['seeds', 'from', 'minutes', 'chaos', 'cores', 'party', 'stories'],
})
const cores = Number(values.cores)
/** The longest soak, minutes. It ends a forgotten one after a day. */
const minutesMax = 24 * 60

const first = Number(values.from)
const minutes = values.minutes === undefined ? minutesMax : Number(values.minutes)
const runOptions: RunOptions = {
  ...(values.chaos !== undefined && { chaosMs: Number(values.chaos) }),
  ...(values['all-primitives'] && { users: allPrimitives }),
  keeper: values.keeper,
}
const nightsOptions = {
  ...(values.keeper && { keeper: true }),
  ...(values.reopens && { reopens: true }),
  ...(values.mailbox && { mailbox: true }),
  ...(values.turns && { mailbox: 'turns' as const }),
  ...(values.box?.split(',').includes('changes') && { changes: true }),
  ...(values.guests && { guests: true }),
  ...(values.games && { games: true }),
  ...(values.forgets && { forgets: true }),
}
/** The options that change a run, for child processes and for the command that replays it. */
const runFlags = [
  ...(values.variables ? ['--variables'] : []),
  ...(values.nights ? ['--nights'] : []),
  ...(values['all-primitives'] ? ['--all-primitives'] : []),
  ...(values.keeper ? ['--keeper'] : []),
  ...(values.reopens ? ['--reopens'] : []),
  ...(values.mailbox ? ['--mailbox'] : []),
  ...(values.turns ? ['--turns'] : []),
  ...(values.box === undefined ? [] : ['--box', values.box]),
  ...(values.guests ? ['--guests'] : []),
  ...(values.forgets ? ['--forgets'] : []),
  ...(values.games ? ['--games'] : []),
  ...(values.chaos === undefined ? [] : ['--chaos', values.chaos]),
]
const flags = runFlags.map((flag) => ` ${flag}`).join('')
/** The files in which `--coverage` looks for lines that no run has executed. */
const watched = /src\/(raft|host)\/.*/
const count = values.minutes === undefined ? Number(values.seeds) : Number.MAX_SAFE_INTEGER
const historyFile = values.history
const deadline = performance.now() + Math.min(minutes, minutesMax) * 60_000

if (values.days) process.exitCode = (await days()) ? 0 : 1
else if (values.sweeps) process.exitCode = runFullSweeps(values.only) ? 0 : 1
else if (values.seed !== undefined) await one(values.seed, values.trace)
else if (values.shard !== undefined) await shard(values.shard)
else await soak()

function days(): Promise<boolean> {
  const options: DayOptions = {
    box: values.box === undefined ? undefined : Object.fromEntries(values.box.split(',').map((name) => [name, true])),
    party: values.party === undefined ? undefined : Number(values.party),
    gaps: !values['no-gaps'],
  }
  if (values.seed !== undefined) return soakOneDay(values.seed, options, values.trace)
  return soakDays(first, count, deadline, options, Number(values.stories))
}

async function one(seed: string, trace: boolean): Promise<void> {
  if (values.variables || values.nights) {
    const { violation, tail, updates } = await (values.nights
      ? runNights(seed, { ...nightsOptions, ...(trace && { print: console.log }) })
      : runVariables(seed))
    console.log(`${tail.join('\n')}\n${updates} updates, ${violation ? `FAILED ${violation}` : 'ok'}`)
    process.exitCode = violation ? 1 : 0
    return
  }
  const result = await runSeed(seed, {
    ...runOptions,
    ...(trace && { print: (line: string) => void process.stdout.write(`${line}\n`) }),
  })
  if (!trace && result.violation) console.log(result.tail.join('\n'))
  if (historyFile !== undefined) writeFileSync(historyFile, writeHistory(result.history, { seed: Number(seed) }))
  const { hash, events, entries, elections, checkedOperations, undecided } = result
  console.log({ seed, hash, events, virtualMs: result.virtualMs, entries, elections, checkedOperations, undecided })
  console.log(Object.fromEntries(result.done))
  if (values.coverage) console.log(Object.fromEntries(result.coverage))
  console.log(result.violation ? `FAILED ${result.violation.message}` : 'ok')
  process.exitCode = result.violation ? 1 : 0
}

/** A verdict without the parts that would fill the memory of a long soak. */
type Outcome = Omit<Verdict, 'history' | 'coverage'>

async function shard(which: string): Promise<void> {
  const [at = 0, of = 1] = which.split('/').map(Number)
  const executed = values.coverage ? await watchExecution(watched) : null
  for (let seed = first + at; seed < first + count && performance.now() < deadline; seed += of) {
    if (values.variables || values.nights) {
      const { violation, virtualMs, updates } = await (values.nights
        ? runNights(seed, nightsOptions)
        : runVariables(seed))
      process.send?.({
        seed,
        violation,
        virtualMs,
        checked: updates,
        undecided: 0,
        history: null,
        coverage: [],
      } satisfies Message)
      continue
    }
    const { violation, virtualMs, checkedOperations, undecided, history, coverage } = await runSeed(seed, runOptions)
    const verdict: Verdict = {
      seed,
      violation: violation?.message ?? null,
      virtualMs,
      checked: checkedOperations,
      undecided: undecided.length,
      history: historyFile === undefined ? null : writeHistory(history, { seed }),
      coverage: values.coverage ? [...coverage] : [],
    }
    process.send?.(verdict satisfies Message)
  }
  if (executed) process.send?.({ executed: await executed() } satisfies Message)
  process.disconnect?.()
}

async function soak(): Promise<void> {
  const started = performance.now()
  if (historyFile !== undefined) writeFileSync(historyFile, '')
  const verdicts: Outcome[] = []
  const failures: Outcome[] = []
  const table = new CoverageTable()
  const executed: Lines[] = []
  const report = () => {
    const seconds = (performance.now() - started) / 1000
    const rate = (verdicts.length / seconds).toFixed(2)
    console.log(`${verdicts.length} seeds in ${seconds.toFixed(0)} s (${rate}/s), ${failures.length} failed`)
  }
  const ticker = setInterval(report, 60_000)
  const codes = await Promise.all(
    Array.from({ length: cores }, (_, i) =>
      child(i, (message) => {
        if ('executed' in message) {
          executed.push(message.executed)
          return
        }
        const { history, coverage, ...verdict } = message
        table.add(coverage)
        // Only the parent writes the file, so that the lines of a run stay together.
        if (historyFile !== undefined && history !== null) appendFileSync(historyFile, history)
        verdicts.push(verdict)
        if (verdict.violation === null) return
        failures.push(verdict)
        console.log(
          `seed ${verdict.seed}: ${verdict.violation}\n  npm run soak -- --seed ${verdict.seed}${flags} --trace`,
        )
      }),
    ),
  )
  clearInterval(ticker)
  report()
  const hours = verdicts.reduce((sum, { virtualMs }) => sum + virtualMs, 0) / 3_600_000
  const checked = verdicts.reduce((sum, { checked }) => sum + checked, 0)
  const undecided = verdicts.reduce((sum, { undecided }) => sum + undecided, 0)
  console.log(`${hours.toFixed(1)} hours of virtual time, ${checked} operations checked`)
  if (undecided > 0)
    console.log(`${undecided} keys or locks whose history was too much for the linearizability checker`)
  if (values.coverage) {
    console.log(`\nhow often, and in runOptions many runs:\n${table}`)
    console.log(`\nlines that no run has executed:\n${listUnexecuted(mergeLines(executed)).join('\n')}\n`)
  }
  for (const { seed, violation } of failures)
    console.log(`FAILED npm run soak -- --seed ${seed}${flags} --trace   # ${violation}`)
  process.exitCode = failures.length > 0 || codes.some((code) => code !== 0) ? 1 : 0
}

/** Starts the process for one core, since a run uses only one thread. */
function child(at: number, onMessage: (message: Message) => void): Promise<number> {
  const root = join(import.meta.dirname, '../..')
  const args = ['--shard', `${at}/${cores}`, '--from', String(first), ...runFlags]
  if (values.minutes === undefined) args.push('--seeds', values.seeds)
  else args.push('--minutes', values.minutes)
  if (historyFile !== undefined) args.push('--history', historyFile)
  if (values.coverage) args.push('--coverage')
  return new Promise((resolve) => {
    const process = fork(import.meta.filename, args, { cwd: root })
    process.on('message', (message) => onMessage(message as Message))
    process.on('exit', (code) => resolve(code ?? 1))
  })
}
