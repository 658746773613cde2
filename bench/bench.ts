/**
 * `npm run bench [-- PARTS] [--rounds N] [--seconds S] [--beside RELEASE] [--plots DIR] [--out FILE]`
 * measures the library, and the machine without it in the same run. README.md explains the rows.
 */
import { mkdirSync, mkdtempSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { cpus, loadavg } from 'node:os'
import { dirname, join } from 'node:path'
import process from 'node:process'
import { ensureChromium } from '../scripts/chromium.js'
import type { Site } from '../scripts/site.js'
import { root } from '../scripts/tree.js'
import { isBefore } from '../test/released/builds.js'
import { type BenchArguments, type PlaceName, readArguments } from './arguments.js'
import { benchAudience } from './audience.js'
import { beside } from './beside.js'
import { benchBusyKey } from './busy-key.js'
import { benchChannel } from './channel.js'
import { benchCloudflare } from './cloudflare.js'
import { benchColdStart, benchGuestStart } from './cold-start.js'
import { benchContention } from './contention.js'
import { benchCrowd } from './crowd.js'
import { benchSimulatedCrowdBeside } from './crowd-simulated.js'
import { benchDownload } from './download.js'
import { benchFailover } from './failover.js'
import { benchFirstVisit } from './first-visit.js'
import { benchGuestGame } from './guest-game.js'
import { benchGuestViews } from './guest-views.js'
import { benchHiddenMember } from './hidden-member.js'
import { benchHolder } from './holder.js'
import { benchIdle } from './idle.js'
import { benchJoining } from './joining.js'
import { benchKeeper } from './keeper.js'
import { benchKeptDocuments } from './kept-documents.js'
import { benchLargeStore } from './large-store.js'
import { benchMailbox } from './mailbox.js'
import { benchMailboxChanges } from './mailbox-changes.js'
import { benchMailboxCost } from './mailbox-cost.js'
import { benchMeeting } from './meeting.js'
import { benchNode } from './node.js'
import { benchOwnWrites } from './own-writes.js'
import { benchPages } from './pages.js'
import { openPlace, type Place } from './place.js'
import { writePlots } from './plot.js'
import { benchPouring } from './pouring.js'
import { benchRaft } from './raft.js'
import { benchRecords } from './records.js'
import { benchReducer } from './reducer.js'
import { benchRejoin } from './rejoin.js'
import { benchReload } from './reload.js'
import { benchReplica } from './replica.js'
import { isMet, printMachine, printPart } from './report.js'
import type { Machine, Part } from './result.js'
import { benchReturn } from './return.js'
import { benchReturning } from './returning.js'
import { BenchRoom } from './room.js'
import { benchRoomCost } from './room-cost.js'
import { benchRooms } from './rooms.js'
import { median, summarize } from './samples.js'
import { benchSecret } from './secret.js'
import { benchServedRooms, benchServing } from './serving.js'
import { benchSignaling } from './signaling.js'
import { openSite } from './site.js'
import { benchSteady } from './steady.js'
import { benchTesting } from './testing.js'
import { benchTraffic } from './traffic.js'
import { benchTransfer } from './transfer.js'
import { benchUpdates } from './updates.js'
import { benchVariables } from './variables.js'
import { benchVersions } from './versions.js'
import { reasonOf } from './waiting.js'
import { benchWaitingWrites } from './waiting-writes.js'

const titles: Record<PlaceName, string> = {
  'one-browser': 'three tabs of one browser: BroadcastChannel, one profile on disk',
  'three-browsers': 'three browsers with a tab each: WebRTC, three processes with a profile on disk each',
}

/** Below `node_modules`, because `/tmp` is often in memory. */
const cache = join(root, 'node_modules/.cache/comity')

async function main(args: BenchArguments): Promise<void> {
  const begun = new Date()
  const loadsApps = args.cores.some((name) =>
    [
      'cloudflare',
      'download',
      'cold-start',
      'first-visit',
      'return',
      'traffic',
      'reload',
      'records',
      'pages',
      'mailbox',
      'guests',
      'returning',
      'guest-game',
      'guest-views',
      'hidden-member',
      'large-store',
      'own-writes',
      'waiting-writes',
    ].includes(name),
  )
  const browser = args.places.length > 0 || loadsApps ? ensureChromium() : null
  mkdirSync(cache, { recursive: true })
  const folder = mkdtempSync(join(cache, 'bench-'))
  process.on('exit', () => rmSync(folder, { recursive: true, force: true }))
  const machine = describeMachine(browser?.version ?? null, folder)
  printMachine(machine)

  const parts: Part[] = []
  const add = (part: Part) => {
    parts.push(part)
    printPart(part)
  }
  let site: Site | null = null
  let releasedSite: Site | null = null
  try {
    if (args.cores.includes('raft')) add(benchRaft())
    if (args.cores.includes('replica')) add(await benchReplica(args.beside))
    if (args.cores.includes('testing')) add(await benchTesting(args.rounds))
    if (args.cores.includes('traffic')) add(await benchTraffic(folder, args.seconds))
    if (args.cores.includes('signaling')) add(await benchSignaling(args.seconds))
    if (args.cores.includes('cloudflare')) add(await benchCloudflare(args.seconds))
    if (args.cores.includes('node')) add(await benchNode(folder, args.rounds))
    if (args.cores.includes('keeper')) add(await benchKeeper(folder, args.seconds))
    if (args.cores.includes('kept-documents')) add(await benchKeptDocuments(folder))
    if (args.cores.includes('serving')) add(await benchServing(folder, args.rounds))
    if (args.cores.includes('served-rooms')) add(await benchServedRooms(folder, args.seconds))
    if (args.cores.includes('room-cost')) add(await benchRoomCost(folder, args.seconds, args.beside))
    if (args.cores.includes('busy-key')) add(await benchBusyKey(args.rounds))
    if (args.cores.includes('reducer')) add(await benchReducer(args.rounds))
    if (args.cores.includes('meeting')) add(await benchMeeting(args.rounds, args.seconds))
    if (args.cores.includes('download')) add(await benchDownload(folder))
    if (args.cores.includes('cold-start')) add(await benchColdStart(folder, args.rounds))
    if (args.cores.includes('first-visit')) add(await benchFirstVisit(folder, args))
    if (args.cores.includes('return')) add(await benchReturn(folder, args))
    if (args.cores.includes('records')) add(await benchRecords(args.rounds))
    if (args.cores.includes('pages')) add(await benchPages(args.rounds))
    if (args.cores.includes('reload')) add(await benchReload(folder, args.rounds))
    if (args.cores.includes('mailbox')) add(await benchMailbox(folder, args))
    if (args.cores.includes('mailbox-changes')) add(await benchMailboxChanges(folder, args.cases))
    if (args.cores.includes('mailbox-cost')) add(await benchMailboxCost(folder, args.seconds))
    if (args.cores.includes('versions')) add(await benchVersions())
    if (args.cores.includes('guests')) {
      add(await benchGuestStart(folder, args.rounds))
      add(await benchAudience(folder, args.rounds, args.seconds))
    }
    if (args.cores.includes('returning')) add(await benchReturning(folder, args.rounds))
    if (args.cores.includes('guest-game')) add(await benchGuestGame(folder))
    if (args.cores.includes('own-writes')) add(await benchOwnWrites(folder, args.rounds))
    if (args.cores.includes('waiting-writes')) add(await benchWaitingWrites(folder, args.rounds))
    if (args.cores.includes('large-store')) add(await benchLargeStore(folder, args.rounds))
    if (args.cores.includes('guest-views')) add(await benchGuestViews(folder, args.rounds))
    if (args.cores.includes('hidden-member')) add(await benchHiddenMember(folder, args.rounds))
    if (args.cores.includes('crowd')) add(await benchCrowd(folder))
    if (args.cores.includes('crowd-simulated')) add(await benchSimulatedCrowdBeside(args.beside))
    if (browser && args.places.length > 0) {
      // Without `exit`, plain browsers and their profiles would outlive an interrupted run.
      for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => process.exit(130))
      site = await openSite(join(folder, 'site'))
      releasedSite = args.beside && (await openSite(join(folder, 'released-site'), args.beside))
      const surroundings = { folder, executablePath: browser.path, url: site.url, releasedUrl: releasedSite?.url }
      for (const name of args.places) add(await benchPlace(name, args, surroundings))
    }
  } finally {
    await site?.close()
    await releasedSite?.close()
  }
  machine.load.end = load()
  write(args, begun, machine, parts)
  if (args.plots !== null) writePlots(args.plots, parts)
  console.log(`\n${((Date.now() - begun.getTime()) / 1_000).toFixed(0)} s; load ${machine.load.end}; ${args.out}`)
  if (parts.some(({ problems }) => problems.length > 0)) process.exitCode = 1
}

interface Surroundings {
  readonly folder: string
  readonly executablePath: string
  readonly url: string
  /** The same pages with the release of `--beside`. */
  readonly releasedUrl: string | undefined
}

type Section = (place: Place) => Promise<Partial<Part>>

/** Never rejects: what went wrong is part of the result, and the next part runs all the same. */
async function benchPlace(id: PlaceName, args: BenchArguments, surroundings: Surroundings): Promise<Part> {
  const { rounds, seconds } = args
  const wants = (section: BenchArguments['sections'][number]) => args.sections.includes(section)
  let part: Part = { id, title: titles[id], rows: [], tables: [], notes: [], problems: [] }
  const add = ({ rows = [], tables = [], growth = [], notes = [], problems = [] }: Partial<Part>) => {
    part = {
      ...part,
      rows: [...part.rows, ...rows],
      tables: [...(part.tables ?? []), ...tables],
      growth: [...(part.growth ?? []), ...growth],
      notes: [...part.notes, ...notes],
      problems: [...part.problems, ...problems],
    }
  }
  const run = async (plain: boolean, sections: readonly (Section | false)[]) => {
    const wanted = sections.filter((section) => section !== false)
    if (wanted.length === 0) return
    let place: Place | null = null
    let released: Place | null = null
    try {
      place = await openPlace({ id, plain, ...surroundings })
      const { releasedUrl: url } = surroundings
      if (url) released = await openPlace({ id, plain, ...surroundings, url, release: args.beside })
      for (const section of wanted) {
        const present = await section(place)
        if (!released?.release) add(present)
        else add(beside(present, released.release, await section(released).catch(problemOf)))
      }
    } catch (error) {
      add(problemOf(error))
    } finally {
      await place?.close()
      await released?.close()
    }
  }
  await run(false, [
    wants('steady') && ((place) => steady(place, rounds)),
    wants('variables') && ((place) => benchVariables(place, rounds * 20)),
    wants('channel') && id === 'three-browsers' && since030('channel', (place) => benchChannel(place, rounds * 20)),
    wants('contention') && ((place) => benchContention(place, rounds)),
    wants('updates') && ((place) => benchUpdates(place, rounds)),
    wants('failover') && ((place) => benchFailover(place, rounds, ['close', 'crash'])),
    wants('hand-over') && ((place) => benchHolder(place, rounds)),
    wants('rejoin') && ((place) => benchRejoin(place, rounds)),
    wants('joining') && ((place) => benchJoining(place, rounds)),
    wants('secret') && ((place) => benchSecret(place, rounds)),
    wants('transfer') && id === 'three-browsers' && since030('transfer', (place) => benchTransfer(place, rounds)),
  ])
  for (const section of ['channel', 'transfer', 'rooms'] as const)
    if (wants(section) && id === 'one-browser') add({ notes: [`${section} is measured in three-browsers only`] })
  await run(true, [
    wants('variables') && benchPouring,
    wants('freeze') && ((place) => benchFailover(place, rounds, ['freeze'])),
    wants('idle') && ((place) => benchIdle(place, seconds)),
    wants('rooms') && id === 'three-browsers' && ((place) => benchRooms(place, seconds)),
  ])
  return part
}

/** For a section that calls functions which came with 0.3.0. */
function since030(name: string, section: Section): Section {
  return async (place) =>
    isBefore(place.release, '0.3.0') ? { notes: [`has no API for the section ${name}`] } : section(place)
}

function problemOf(error: unknown): Partial<Part> {
  return { problems: [reasonOf(error)] }
}

async function steady(place: Place, rounds: number): Promise<Partial<Part>> {
  const room = await BenchRoom.open(place)
  try {
    return await benchSteady(place, room, { sequential: rounds * 20, handOvers: rounds * 5 })
  } finally {
    await room.close()
  }
}

function write({ out, rounds, seconds }: BenchArguments, begun: Date, machine: Machine, parts: readonly Part[]): void {
  const round = (value: number) => Math.round(value * 1_000) / 1_000
  const result = {
    begun: begun.toISOString(),
    machine,
    rounds,
    seconds,
    parts: parts.map(({ rows, ...part }) => ({
      ...part,
      rows: rows.map(({ samples, limit, aim, ...row }) => ({
        ...row,
        unit: 'ms',
        ...Object.fromEntries(Object.entries(summarize(samples)).map(([key, value]) => [key, round(value)])),
        ...(limit && { limit: { ...limit, ratio: round(median(samples) / limit.ms) } }),
        ...(aim && { aim: { ...aim, isMet: isMet(median(samples), aim, limit) } }),
        samples: samples.map(round),
      })),
    })),
  }
  mkdirSync(dirname(out), { recursive: true })
  writeFileSync(out, `${JSON.stringify(result, null, 1)}\n`)
}

function describeMachine(chromium: string | null, folder: string): Machine {
  const all = cpus()
  return {
    cpus: all.length,
    cpu: all[0]?.model.trim() ?? 'unknown',
    platform: `${process.platform} ${process.arch}`,
    node: process.versions.node,
    chromium,
    disk: fileSystem(folder),
    load: { begin: load(), end: Number.NaN },
  }
}

/** The result names the file system, because a profile in memory makes writes look free. */
function fileSystem(folder: string): string {
  const { type } = statfsSync(folder)
  const known: Record<number, string> = { 61267: 'ext4', 16914836: 'tmpfs', 2435016766: 'btrfs', 1481003842: 'xfs' }
  return known[type] ?? `file system ${type.toString(16)}`
}

function load(): number {
  return Math.round((loadavg()[0] ?? 0) * 100) / 100
}

try {
  await main(readArguments())
} catch (error) {
  console.error(error instanceof Error ? error.message : error)
  process.exitCode = 2
}
