/** Four players make a move each 5 s, in virtual time. `npm run bench -- traffic` prints what that costs. */
import { fairWeather } from '../../src/simulation/doubles/network.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { RelayServer } from './relay-server.js'
import { Story } from './story.js'

/** The longest delay from one browser to another, ms: that of a phone's line. */
const delay = 60
/** The pace of a quick turn game, ms, and the moves that are counted: three of each player. */
const moveEvery = 5_000
const moves = 12

export interface Table {
  readonly story: Story
  readonly server: RelayServer
  /** The first one leads. */
  readonly players: readonly SimTab[]
}

/** What a move adds to the traffic of the idle room, and its longest wait in ms. */
export interface MoveCost {
  readonly frames: number
  /** The packets that pass the server. */
  readonly relayed: number
  readonly longest: number
}

/** Resolves when the room is idle. No direct link reaches the player with the index `onRelay`. */
export async function seatFour(onRelay: number | null): Promise<Table> {
  const server = new RelayServer(delay)
  server.relayFirst = false
  const weather = { ...fairWeather, remoteDelay: delay }
  const story = new Story('moves', { registrar: true, weather, surgery: { fallback: server.fallback } })
  const browsers = Array.from({ length: 4 }, () => story.sim.createBrowser())
  const apart = browsers[onRelay ?? -1]
  for (const other of browsers) if (apart && other !== apart) story.sim.ether.estrange(apart.id, other.id)
  const players: SimTab[] = []
  for (const browser of browsers) {
    const tab = story.sim.openTab(browser)
    players.push(tab)
    await story.until(() => tab.page.room.status === 'ready', 30_000)
  }
  await story.pass(40_000)
  return { story, server, players }
}

export async function measureMoves({ story, server, players }: Table): Promise<MoveCost> {
  const count = async (): Promise<[frames: number, relayed: number]> => {
    const all = await story.settle(Promise.all(players.map(({ page }) => page.room.metrics())))
    return [all.reduce((sum, { framesSent }) => sum + framesSent, 0), server.packets]
  }
  const start = await count()
  await story.pass(moves * moveEvery)
  const idle = await count()
  let longest = 0
  for (let move = 0; move < moves; move++) {
    const began = story.now
    await story.settle((players[move % players.length] as SimTab).page.room.store.set('board', began))
    longest = Math.max(longest, story.now - began)
    await story.pass(began + moveEvery - story.now)
  }
  const end = await count()
  const added = (i: 0 | 1): number => (end[i] - idle[i] - (idle[i] - start[i])) / moves
  return { frames: added(0), relayed: added(1), longest }
}

/** The leader crashes that many ms after a move. Resolves with the ms that a move takes which is made 2 s later. */
export async function moveAfterCrash({ story, players }: Table, after: number): Promise<number> {
  const [leader, mover] = players as [SimTab, SimTab]
  const { store } = mover.page.room
  await story.settle(store.set('board', 'e4'))
  await story.pass(after)
  leader.crash()
  await story.pass(2_000)
  const began = story.now
  await story.settle(store.set('reply', 'e5'))
  return story.now - began
}
