/** One day of people with phones, in a room with a mailbox. Its seed decides everything. */
import { type Cause, observeSummary } from '../../../src/app/index.js'
import { createSecret, type Room } from '../../../src/index.js'
import { mailbox } from '../../../src/mailbox/index.js'
import { Trace } from '../../../src/simulation/doubles/trace.js'
import { World } from '../../../src/simulation/doubles/world.js'
import { seedRandomness } from '../doubles/seeded-crypto.js'
import { useSmallLayers } from '../doubles/small-layers.js'
import type { Figures } from './figures.js'
import type { Rule } from './judge.js'
import { type Saving, savingOf } from './saving.js'
import { Scenes } from './scenes.js'
import { Town } from './town.js'
import { isExcused } from './work.js'

export interface DayOptions {
  /** The second argument of `mailbox`. With `changes`, also a small room has them. */
  readonly box?: Readonly<Record<string, unknown>> | undefined
  /** The number of people, from 2 to 5. Default: the seed chooses 2 or 3. */
  readonly party?: number | undefined
  /** False: no short gaps, blocked pages or slow uploads, and no scenes around them. Default: true. */
  readonly gaps?: boolean | undefined
  /** Gets each event. */
  readonly print?: ((line: string) => void) | undefined
  /** These two forge what pages say, to test the judge. */
  readonly savingOf?: (room: Room) => Saving
  readonly causeOf?: (room: Room) => Cause | null
}

export interface DayResult {
  /** The broken rules, in the order of time. */
  readonly rules: readonly Rule[]
  /** The story of the first one, with the command that repeats it. Null if the day has passed. */
  readonly failure: string | null
  /** For each broken rule, its first verdict in one line. */
  readonly sentences: readonly string[]
  /** The stories of those verdicts. */
  readonly stories: readonly string[]
  /** All that people did and were shown. */
  readonly story: string
  readonly figures: Figures
  /** Equal for two runs of one seed. */
  readonly hash: string
}

const names = ['Ann', 'Bea', 'Cat', 'Dot', 'Eve']
/** She opens the room for the first time after all others have gone. */
const newcomer = 'Zoe'

/** Only one day may run at a time, since it replaces the sources of random numbers. Throws `RangeError` for a wrong party. */
export async function runDay(seed: number | string, options: DayOptions = {}): Promise<DayResult> {
  const world = new World(`day ${seed}`, new Trace(options.print))
  const { box, party = world.prng.fork('party').pick([2, 3, 3]) } = options
  if (!Number.isInteger(party) || party < 2 || party > names.length)
    throw new RangeError(`party: expected 2 to ${names.length} people, got ${party}`)
  const restore = seedRandomness(world.prng.fork('crypto'))
  const restoreSizes = box?.['changes'] ? useSmallLayers(world.prng.fork('layers')) : null
  try {
    const secret = await createSecret('trip')
    const town = new Town(world, {
      names: [...names.slice(0, party), newcomer],
      roomOptions: () => ({ secret, ...(box && { mailbox: mailbox('/signal', box) }) }),
      causeOf: options.causeOf ?? ((room) => observeSummary(room).current.cause),
      savingOf: options.savingOf ?? savingOf,
    })
    await new Scenes(town, options.gaps ?? true)
      .play()
      .catch((error: Error) => town.judge.convict('uncaught', error.stack ?? error.message))
    const result = resultOf(town, commandOf(seed, options))
    town.close()
    return result
  } finally {
    restore()
    restoreSizes?.()
  }
}

/** The flags of `npm run soak` for these options. */
export function flagsOf({ box, party, gaps }: DayOptions): string[] {
  return [
    '--days',
    ...(box ? ['--box', Object.keys(box).join()] : []),
    ...(party ? ['--party', String(party)] : []),
    ...(gaps === false ? ['--no-gaps'] : []),
  ]
}

function commandOf(seed: number | string, options: DayOptions): string {
  return `npm run soak -- ${flagsOf(options).join(' ')} --seed ${seed}`
}

function resultOf({ judge, story, figures, world }: Town, command: string): DayResult {
  const { verdicts, works, doubleWins } = judge
  const stories = verdicts.map((verdict) => `${story.of(verdict)}\nreplay: ${command}`)
  const overlaps = [...judge.leases.overlaps.values()]
  const swaps = works.filter(({ kind, doneAt }) => kind === 'swap' && doneAt !== undefined).length
  const breaking = (...rules: Rule[]): number =>
    new Set(rules.flatMap((rule) => [...(judge.cases.get(rule) ?? [])])).size
  return {
    rules: verdicts.map(({ rule }) => rule),
    failure: stories[0] ?? null,
    sentences: verdicts.map(({ rule, sentence }) => `${rule}: ${sentence.split('\n')[0]}`),
    stories,
    story: story.whole,
    figures: {
      days: 1,
      done: works.filter(({ doneAt }) => doneAt !== undefined).length,
      saved: works.filter(({ savedAt }) => savedAt !== undefined).length,
      excused: works.filter((work) => isExcused(work) && work.isListed).length,
      doubleWinsOfSaved: doubleWins.saved,
      doubleWinsOfUnsaved: doubleWins.unsaved,
      lostSaved: breaking('undone', 'listed', 'missing', 'vanished'),
      lostLocal: breaking('lost-local', 'lost-rejected'),
      listed: works.filter(({ isListed }) => isListed).length,
      comparisons: judge.comparisons.failures + swaps,
      swaps,
      doubleHolds: overlaps.length,
      doubleHoldsInPrice: overlaps.filter(({ isPriced }) => isPriced).length,
      longestDoubleHold: Math.max(0, ...overlaps.map(({ from, until }) => until - from)),
      convictions: Object.fromEntries([...judge.cases].map(([rule, { size }]) => [rule, size])),
      ...figures.counts,
    },
    hash: world.trace.hash,
  }
}
