/** `npm run soak -- --days`. One process runs them all: start several with other `--from` to use more cores. */
import process from 'node:process'
import { type DayOptions, type DayResult, flagsOf, runDay } from './day.js'
import { describeFigures } from './figures.js'
import type { Rule } from './judge.js'

/** Prints the whole story, or with `trace` each event. Returns whether the day has passed. */
export async function soakOneDay(seed: string, options: DayOptions, trace: boolean): Promise<boolean> {
  const { story, stories, failure, figures, rules, hash } = await runDay(seed, {
    ...options,
    print: trace ? console.log : undefined,
  })
  if (!trace) console.log(story)
  console.log(`\n${describeFigures([figures])}\nhash ${hash}`)
  console.log(failure ? `\n${stories.join('\n\n')}\nbroken: ${rules.join(', ')}` : 'ok')
  return !failure
}

/**
 * Prints each day's verdict, the story of each rule's first `storiesMax` convictions, and one line for each further one. `deadline` is a time of
 * `performance.now()`. Returns whether all days have passed.
 */
export async function soakDays(
  from: number,
  count: number,
  deadline: number,
  options: DayOptions,
  storiesMax: number,
): Promise<boolean> {
  const figures: DayResult['figures'][] = []
  const failed = new Map<number, DayResult['rules']>()
  const seedsOf = (rule: Rule): number[] => [...failed].flatMap(([seed, rules]) => (rules.includes(rule) ? seed : []))
  const before = process.cpuUsage()
  for (let seed = from; seed < from + count && performance.now() < deadline; seed++) {
    const day = await runDay(seed, options)
    figures.push(day.figures)
    console.log(`seed ${seed}: ${day.rules.join(', ') || 'ok'}`)
    if (!day.failure) continue
    failed.set(seed, day.rules)
    for (const [i, rule] of day.rules.entries())
      console.log(seedsOf(rule).length > storiesMax ? `  ${day.sentences[i]}` : `\n${day.stories[i]}\n`)
  }
  const { user, system } = process.cpuUsage(before)
  console.log(`\n${describeFigures(figures)}`)
  console.log(`${failed.size} failed; ${((user + system) / 1e6 / figures.length).toFixed(2)} s of CPU time a day`)
  for (const rule of new Set([...failed.values()].flat())) {
    const seeds = seedsOf(rule)
    console.log(`${rule}: ${seeds.length} days, seeds ${seeds.join(' ')}`)
  }
  if (failed.size > 0) console.log(`replay: npm run soak -- ${flagsOf(options).join(' ')} --seed SEED`)
  return failed.size === 0
}
