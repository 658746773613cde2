import { join, type Value } from 'comity'
import { byId, element, showRows } from '../frame/dom.js'
import { room as display, me, roomName, runOnStart, say, seat, signaling, slowMotion } from '../frame/frame.js'
import { coordinate, type Passed, type Report, workInRounds } from './hierarchy.js'

const rounds = 12
const teams = ['Red', 'Blue']
const team = seat % 2 === 1 ? 'Red' : 'Blue'
const room = await join(`${roomName} ${team}`, { signaling })

/** What a tab shows to all others. They share the frame's room for this picture only: the pattern does not use it. */
type Shown = { name: string; team: string; doing: string; coordinating: string | null }
const show = (part: Partial<Shown>) => display.presence.update(part)
show({ name: me, team, doing: 'is ready', coordinating: null })

display.presence.subscribe((states) => {
  const tabs = ([...states.values()] as Shown[]).sort((a, b) =>
    `${a.name}`.localeCompare(b.name, 'en', { numeric: true }),
  )
  const line = (tab: Shown, name: string, text: string) =>
    element('li', tab.team === 'Red' ? 'Red' : 'Blue', element('b', '', name), ` ${text}`)
  for (const team of teams) {
    const own = tabs.filter((tab) => tab.team === team)
    byId(team).replaceChildren(
      ...own.map((tab) => line(tab, tab.coordinating ? `${tab.name} (coordinator)` : tab.name, tab.doing)),
    )
  }
  const coordinators = teams.flatMap((team) => tabs.filter((tab) => tab.coordinating && tab.team === team))
  byId('coordinators').replaceChildren(
    ...coordinators.map((tab) => line(tab, `${tab.name} for ${tab.team}`, `${tab.coordinating}`)),
  )
})

room.store.observeAll<Passed>('passed/').subscribe((all) => {
  const passed = [...all.values()].map(({ value }) => value).sort((a, b) => b.round - a.round)
  const rows = passed.map(({ round, results: { Red = 0, Blue = 0 } }) => [round, Red, Blue, Red + Blue])
  showRows('rows', rows)
  byId('outcome').textContent = `${passed.length} of ${rounds} rounds have passed`
})

let isCoordinator = false
room
  .election('coordinator')
  .observe()
  .subscribe(({ leader }) => {
    if (isCoordinator === (leader?.peerId === room.peerId)) return
    isCoordinator = !isCoordinator
    show({ coordinating: isCoordinator ? 'waits for its team' : null })
    if (isCoordinator) void say(`${me} coordinates team ${team}`)
  })

void coordinate(room, {
  team,
  teams,
  joinParent: (options) => join<Value, Report>(`${roomName} parent`, { ...options, signaling }),
  onWaiting: (round, missing) =>
    show({
      coordinating:
        missing.length > 0
          ? `has reported round ${round}, and waits for team ${missing.join()}`
          : `has seen round ${round} pass`,
    }),
})

async function work(round: number): Promise<number> {
  show({ doing: `works on round ${round}` })
  const die = 1 + Math.floor(6 * Math.random())
  // A high roll takes longer, so that the teams wait for each other.
  for (let step = 0; step < die; step++) await slowMotion()
  show({ doing: `has rolled ${die} in round ${round}` })
  return die
}

await runOnStart(() => workInRounds(room, { rounds, member: me, work }))
