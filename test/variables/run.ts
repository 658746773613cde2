/** One run: random users and misfortunes, then peace, and the verdict. */
import { printOf } from '../../src/replica/replica.js'
import { mergeCounts } from './judge.js'
import { Browser, copyOf, names, type Options, Room, Tab } from './world.js'

const text = new TextEncoder()
const decoder = new TextDecoder()
/** What users do, and what happens to them, in one run. */
const actions = 300
/** All that is on its way, and every comparison that is needed, takes less than this, ms. */
const healsWithin = 60_000

export interface Verdict {
  readonly violation: string | null
  /** What happened last, for people. */
  readonly tail: readonly string[]
  readonly updates: number
  readonly virtualMs: number
}

export async function runVariables(seed: string | number, options: Options = {}): Promise<Verdict> {
  const room = new Room(`variables ${seed}`, options)
  const { world, judge } = room
  let violation: string | null = null
  try {
    for (let i = 0; i < 3; i++) new Browser(room)
    new Tab(world.prng.pick(room.browsers))
    // From one action a ms to one a second.
    const pace = 10 ** world.prng.between(0, 3)
    for (let left = actions; left > 0; left--) {
      await act(room)
      judge.checkReplicas()
      await world.run(pace * world.prng.between(0, 2))
    }
    await heal(room)
    judge.checkEnd()
    if (world.violation) throw world.violation
  } catch (error) {
    violation = error instanceof Error ? error.message : String(error)
  }
  return { violation, tail: world.trace.tail, updates: judge.updates, virtualMs: world.now }
}

async function act(room: Room): Promise<void> {
  const { prng } = room.world
  const { tabs, links, browsers } = room
  const tab = tabs.length > 0 ? prng.pick(tabs) : null
  const dice = prng.fraction()
  if (dice < 0.6) {
    if (tab) setSome(tab)
  } else if (dice < 0.74) {
    if (tab) room.connect(tab, prng.pick(tabs))
  } else if (dice < 0.8) {
    if (links.length > 0) room.cut(prng.pick(links))
  } else if (dice < 0.88) {
    if (tabs.length < 9) new Tab(prng.pick(browsers))
  } else if (dice < 0.96) {
    if (!tab || tabs.length === 1) return
    const isOrderly = !room.isAbrupt && prng.chance(0.6)
    tab.end(isOrderly)
    // The page is still there: it was in the back/forward cache, or its room has merged with another one.
    if (isOrderly && prng.chance(0.3)) {
      if (prng.chance(0.5)) setSome(tab)
      new Tab(tab.browser, tab.page)
    }
  } else if (dice < 0.98) {
    if (browsers.length < 7) new Browser(room, prng.chance(0.5) ? await copyOf(prng.pick(browsers).disk) : undefined)
  } else prng.pick(browsers).clear()
}

function setSome({ page, room }: Tab): void {
  const { prng } = room.world
  const { variables } = page
  for (const name of names)
    if (name !== 'clicks' && prng.chance(0.4))
      variables.set(name, prng.chance(0.15) ? null : text.encode(room.nextId('v')))
  if (!prng.chance(0.3)) return
  page.counted += 1
  const counts = mergeCounts(variables.versions('clicks').map(({ value }) => decoder.decode(value)))
  variables.set(
    'clicks',
    text.encode(JSON.stringify({ ...counts, [page.id]: page.counted })),
    variables.versions('clicks'),
  )
}

/** Every browser is there again and every link holds, until all replicas and disks are equal. */
async function heal(room: Room): Promise<void> {
  const { world } = room
  for (const browser of room.browsers) if (browser.tabs.length === 0) new Tab(browser)
  for (const a of room.tabs) for (const b of room.tabs) room.connect(a, b)
  const began = world.now
  while (world.now - began < healsWithin) {
    await world.run(250)
    const replicas = [...room.tabs.map(({ replica }) => replica), ...room.browsers.map(({ stored }) => stored)]
    if (new Set(replicas.map(printOf)).size === 1) return
  }
  throw new Error('the replicas do not become equal')
}
