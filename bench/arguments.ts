/** The command line of the benchmark. */
import { join } from 'node:path'
import { readOptions } from '../scripts/command-line.js'
import { root } from '../scripts/tree.js'
import type { Release } from '../test/released/builds.js'
import { releaseNamed } from './release.js'

export const placeNames = ['one-browser', 'three-browsers'] as const
export type PlaceName = (typeof placeNames)[number]

/** What is measured in a place, in this order. */
export const sectionNames = [
  'steady',
  'variables',
  'channel',
  'contention',
  'failover',
  'freeze',
  'hand-over',
  'rejoin',
  'joining',
  'secret',
  'transfer',
  'updates',
  'idle',
  'rooms',
] as const
export type SectionName = (typeof sectionNames)[number]

/** Parts that need no place. */
const coreNames = [
  'raft',
  'replica',
  'testing',
  'traffic',
  'busy-key',
  'signaling',
  'cloudflare',
  'node',
  'keeper',
  'kept-documents',
  'serving',
  'served-rooms',
  'room-cost',
  'meeting',
  'reducer',
  'download',
  'cold-start',
  'first-visit',
  'return',
  'reload',
  'mailbox',
  'mailbox-cost',
  'mailbox-changes',
  'versions',
  'records',
  'pages',
  'guests',
  'returning',
  'guest-game',
  'guest-views',
  'hidden-member',
  'large-store',
  'own-writes',
  'waiting-writes',
  'crowd',
  'crowd-simulated',
] as const
export type CoreName = (typeof coreNames)[number]

const visitCases = ['10kb', '100kb', '1mb', 'plain', 'sending'] as const
const changeCases = ['paper', 'tasks', 'wiki', 'album', 'hocuspocus', 'photos', 'busy-list', 'people', 'clock'] as const
const returnCases = ['2kb', '2mb'] as const
const firstCases = ['invited', 'file', 'known', 'large', 'breaking', 'virtual', 'slowed'] as const
const caseNames = [...visitCases, ...changeCases, ...returnCases, ...firstCases] as const
export type CaseName = (typeof caseNames)[number]
/** A part runs all its cases unless some are named. A case selects its part. */
const casesOf: Partial<Record<CoreName, readonly CaseName[]>> = {
  mailbox: visitCases,
  'mailbox-changes': changeCases,
  return: returnCases,
  'first-visit': firstCases,
}

const names = [...coreNames, ...placeNames, ...sectionNames, ...caseNames] as const

export interface BenchArguments {
  readonly cores: readonly CoreName[]
  readonly places: readonly PlaceName[]
  readonly sections: readonly SectionName[]
  readonly cases: readonly CaseName[]
  /** Whether the rooms of `mailbox` have the option `changes`. */
  readonly changes: boolean
  /**
   * Rounds of failover, hand-over, rejoining, joining and transfer. All other sample counts are multiples of
   * it.
   */
  readonly rounds: number
  /** How long an idle room is watched, s. */
  readonly seconds: number
  readonly out: string
  /** The release that is measured beside today's code. */
  readonly beside: Release | null
  /** The folder that the plots are written to. */
  readonly plots: string | null
}

const usage = `npm run bench -- [${names.join('] [')}] [--rounds 12] [--seconds 20] [--changes] [--beside 0.3.0] [--plots DIR] [--out FILE]`

/** Selects all places, sections and cases unless some are named. An unknown argument ends the process. */
export function readArguments(): BenchArguments {
  const { values, names: positionals } = readOptions({
    usage,
    options: {
      rounds: { type: 'string', default: '12' },
      seconds: { type: 'string', default: '20' },
      out: { type: 'string', default: join(root, 'bench/results/latest.json') },
      changes: { type: 'boolean', default: false },
      beside: { type: 'string' },
      plots: { type: 'string' },
    },
    numbers: ['rounds', 'seconds'],
    names,
  })
  const places = placeNames.filter((name) => positionals.includes(name))
  const sections = sectionNames.filter((name) => positionals.includes(name))
  const hasCase = (name: CoreName): boolean => casesOf[name]?.some((one) => positionals.includes(one)) ?? false
  const cores = coreNames.filter((name) => positionals.length === 0 || positionals.includes(name) || hasCase(name))
  const cases = cores.flatMap((core) =>
    (casesOf[core] ?? []).filter((name) => !hasCase(core) || positionals.includes(name)),
  )
  const onlyCores = positionals.length > 0 && places.length === 0 && sections.length === 0
  return {
    cores,
    places: places.length > 0 || onlyCores ? places : placeNames,
    sections: sections.length > 0 ? sections : sectionNames,
    cases,
    changes: values.changes,
    rounds: Number(values.rounds),
    seconds: Number(values.seconds),
    out: values.out,
    beside: values.beside === undefined ? null : releaseNamed(values.beside),
    plots: values.plots ?? null,
  }
}
