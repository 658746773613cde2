/** Measures rooms of 10 and 100 Node peers and two pages, over WebRTC on loopback. */
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { type BrowserContext, chromium } from '@playwright/test'
import { chromiumArgs, ensureChromium } from '../scripts/chromium.js'
import { resolveFlag, root } from '../scripts/tree.js'
import { neighboursMax } from '../src/shared/room-size.js'
import { createSignalingServer } from '../src/signaling/index.js'
import { crowdFigures, type Figures } from './crowd-figures.js'
import type { Orders, PeerState } from './crowd-peers.js'
import type { Part } from './result.js'
import { median } from './samples.js'
import { openSite } from './site.js'
import { Tab } from './tab.js'
import { clock, reasonOf, sleep, until, within } from './waiting.js'

const processes = 4
/** Samples of a join, of a lock and of a variable. */
const joins = 3
const locks = 30
const sets = 5
/** How long the idle leader is watched, ms: two of its heartbeats. */
const idleWatched = 5_000
/** The longest wait for a step, ms. A hundred peers share two cores. */
const patience = 90_000

class PeerProcess {
  readonly child: ChildProcess = fork(join(root, 'bench/crowd-peers.ts'), { execArgv: [resolveFlag] })
  readonly started: Promise<unknown> = once(this.child, 'message')

  /** One order at a time. */
  async ask<K extends keyof Orders>(order: K, ...args: Parameters<Orders[K]>): Promise<Awaited<ReturnType<Orders[K]>>> {
    await this.started
    this.child.send({ order, args })
    const [{ answer, error }] = await within(patience, `${order} of Node peers`, once(this.child, 'message'))
    if (error) throw new Error(error)
    return answer
  }
}

interface Crowd {
  readonly name: string
  readonly signaling: string
  readonly folder: string
  readonly groups: readonly [PeerProcess, ...PeerProcess[]]
  /** Founds the room, so it votes and has a connection to each peer. */
  readonly first: Tab
  /** Joins last, as a learner. */
  readonly last: Tab
  /** The pages that have joined. */
  readonly pages: Tab[]
}

export async function benchCrowd(folder: string, sizes: readonly number[] = [10, 100]): Promise<Part> {
  const bySize = new Map<number, Figures>()
  const notes: string[] = []
  const problems: string[] = []
  const site = await openSite(join(folder, 'crowd-site'))
  try {
    for (const size of sizes)
      bySize.set(size, await withCrowd(join(folder, `crowd-${size}`), site.url, (crowd) => measure(crowd, size, notes)))
  } catch (error) {
    problems.push(reasonOf(error))
  } finally {
    await site.close()
  }
  const title = `Node peers in ${processes} processes and two pages in two browsers: WebRTC, a directory each`
  return { id: 'crowd', title, rows: [], ...crowdFigures('crowd', 'Node peers', bySize), notes, problems }
}

async function withCrowd<T>(folder: string, url: string, use: (crowd: Crowd) => Promise<T>): Promise<T> {
  // All peers have one address. The server's other limits are its defaults.
  const limits = { connectionsPerAddress: neighboursMax }
  const server = await createSignalingServer({ host: '127.0.0.1', port: 0, settleMs: 0, limits })
  const groups = [new PeerProcess(), ...Array.from({ length: processes - 1 }, () => new PeerProcess())] as const
  const browsers: BrowserContext[] = []
  const openPage = async (profile: string): Promise<Tab> => {
    const options = { executablePath: ensureChromium().path, args: [...chromiumArgs] }
    const browser = await chromium.launchPersistentContext(join(folder, profile), options)
    browsers.push(browser)
    return Tab.open(browser, url)
  }
  try {
    const [first, last] = [await openPage('first'), await openPage('last')]
    await within(patience, 'the start of the processes', Promise.all(groups.map(({ started }) => started)))
    return await use({ name: 'crowd', signaling: server.url, folder, groups, first, last, pages: [] })
  } finally {
    for (const { child } of groups) child.kill()
    await Promise.all(browsers.map((one) => within(15_000, 'closing a browser', one.close()).catch(() => {})))
    await server.close()
  }
}

async function measure(crowd: Crowd, size: number, notes: string[]): Promise<Figures> {
  await joinPage(crowd, crowd.first)
  const began = clock()
  await Promise.all(crowd.groups.map((_, i) => joinPeers(crowd, i, size)))
  const allJoin = clock() - began
  await rest(crowd)
  const join = await joinOneMore(crowd)
  const joinOfPage = await joinPage(crowd, crowd.last)
  await rest(crowd)
  const idle = await sentDuring(crowd, () => sleep(idleWatched))
  const states = await statesOf(crowd)
  const spread = await spreadVariables(crowd)
  const lock = await takeLocks(crowd)
  const [relayed, { term, leader }] = [sum(states, 'relayed'), await crowd.first.call('state')]
  const leads = leader === crowd.first.peerId ? 'a page' : 'a Node peer'
  notes.push(`${size} peers: ${leads} leads in term ${term}; Node peers have ${relayed} relayed links`)
  return {
    'all-join': allJoin,
    join,
    'join-page': joinOfPage,
    'idle-messages': (idle.leader * 1_000) / idle.ms,
    'leader-links': states.find(({ leads }) => leads)?.links ?? 0,
    links: sum(states, 'links') / 2,
    ...spread,
    ...lock,
  }
}

async function joinPage({ name, signaling, pages }: Crowd, page: Tab): Promise<number> {
  const { peerId, joinMs } = await page.call('join', name, { signaling })
  page.peerId = peerId
  pages.push(page)
  return joinMs
}

/** The share of one process in `size` peers joins, one after the other. */
async function joinPeers({ name, signaling, folder, groups }: Crowd, group: number, size: number): Promise<void> {
  for (let i = group; i < size; i += processes)
    await groups[group]?.ask('join', name, signaling, join(folder, `peer-${i}`))
}

async function joinOneMore({ name, signaling, folder, groups: [group] }: Crowd): Promise<number> {
  const times: number[] = []
  for (let i = 0; i < joins; i++) {
    times.push(await group.ask('join', name, signaling, join(folder, `guest-${i}`)))
    await group.ask('leaveLast')
  }
  return median(times)
}

/** The last page sets variables, one a second. */
async function spreadVariables(crowd: Crowd): Promise<Figures> {
  const { first, last, groups } = crowd
  await Promise.all([first.call('watchPouring', 'variables'), ...groups.map((group) => group.ask('watch'))])
  const times: number[] = []
  const sent = await sentDuring(crowd, async () => {
    await last.call('pour', 'variables', 1, sets)
    const { setAt } = await last.call('poured', 'variables')
    for (const [value, at] of setAt.entries()) times.push((await seenByAll(crowd, value)) - last.here(at))
  })
  return { spread: median(times), 'spread-messages': sent.all / sets }
}

function seenByAll({ first, groups }: Crowd, value: number): Promise<number> {
  return until(`variable ${value} at all peers`, async () => {
    const inPage = (await first.call('seenPouring', 'variables')).find(({ number }) => number === value)
    const inNode = await Promise.all(groups.map((group) => group.ask('seenAt', value)))
    if (!inPage || inNode.includes(null)) return null
    return Math.max(first.here(inPage.seenAt), ...inNode.map(Number))
  })
}

async function takeLocks(crowd: Crowd): Promise<Figures> {
  const times: number[] = []
  await crowd.last.call('acquireAndRelease', 3)
  const sent = await sentDuring(crowd, async () => {
    while (times.length < locks) times.push(...(await crowd.last.call('acquireAndRelease', 5)).acquire)
  })
  return { lock: median(times), 'lock-messages': sent.leader / locks }
}

/** Waits until the room is idle (M6): its leader sends less than a message to each peer in a second. */
async function rest(crowd: Crowd): Promise<void> {
  const isIdle = async (): Promise<true | null> => {
    const { leader, peers } = await sentDuring(crowd, () => sleep(1_000))
    return leader < peers / 2 || null
  }
  await until('an idle room', isIdle, patience)
}

async function sentDuring(
  crowd: Crowd,
  work: () => Promise<void>,
): Promise<{ all: number; leader: number; peers: number; ms: number }> {
  const before = await statesOf(crowd)
  const began = clock()
  await work()
  const after = await statesOf(crowd)
  const sent = after.map((state, i) => ({ ...state, framesSent: state.framesSent - (before[i]?.framesSent ?? 0) }))
  const leader = sent.find(({ leads }) => leads)?.framesSent ?? Number.NaN
  return { all: sum(sent, 'framesSent'), leader, peers: sent.length, ms: clock() - began }
}

async function statesOf({ groups, pages }: Crowd): Promise<PeerState[]> {
  const ofPage = async (page: Tab): Promise<PeerState> => {
    const { leader, connected, framesSent } = await page.call('state')
    return { leads: leader === page.peerId, links: connected - 1, relayed: 0, framesSent }
  }
  return (await Promise.all([...pages.map(ofPage), ...groups.map((group) => group.ask('states'))])).flat()
}

function sum(states: readonly PeerState[], key: 'links' | 'relayed' | 'framesSent'): number {
  return states.reduce((total, state) => total + state[key], 0)
}
