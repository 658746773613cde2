/**
 * Rounds across teams. Each team has a room of its own, and elects a coordinator. The coordinators
 * meet in a parent room, and a round passes when every team has finished it.
 *
 * The parent room cannot count on a majority: its voters are coordinators, and a successor does not
 * inherit the vote of one that has crashed. So only the teams' rooms decide and store anything. In
 * the parent room a coordinator declares what its team has stored, by presence, which needs no
 * majority. That stays true, so a successor may repeat it, and a deposed coordinator may say it late.
 */
import type { Fence, JoinOptions, Leadership, Observable, Room, Value } from 'comity'

/** The key `finished` of a team: its last finished round, from 1, with the result of that round and the one before. */
export type Finished = { round: number; result: number; before: number }
/** What a coordinator declares in the parent room. */
export type Report = Finished & { team: string }
/** The key `passed/<round>` of a team: the result of each team. All teams store the same. */
export type Passed = { round: number; results: Record<string, number> }

export interface Rounds {
  /** How many. Each one keeps a key of the team's room, which has 65,536. */
  rounds: number
  /** A name of this page that is unique in its team and outlives a reload, so that its part counts once. */
  member: string
  /** Does this page's part of a round. `last` is the round before it. A team's result is the sum of its parts. */
  work(round: number, last: Passed | undefined): Promise<number>
}

export interface Hierarchy {
  team: string
  /** All teams, the same in every page. A team without an open page holds up the others. */
  teams: readonly string[]
  /** Calls `join` for the parent room, with these options and your own, such as `signaling`. */
  joinParent(options: Pick<JoinOptions, 'until' | 'signal'>): Promise<Room<Value, Report>>
  /** Called in the coordinator's page with the teams that a round waits for, and with none when it has passed. */
  onWaiting(round: number, teams: readonly string[]): void
}

/**
 * Call it in every page, with the room of its team. Resolves when the last round has passed. Rejects with
 * `PartyLostError`, `StaleFenceError` or `OutcomeUnknownError` if the team has gone on without this page: call it again.
 */
export async function workInRounds(room: Room, job: Rounds): Promise<void> {
  // A stage waits for all pages that have joined. `parties` is only their least number.
  await using party = await room.pipeline('round', ['work', 'sum'], { parties: 1 }).join()
  for (;;) {
    if (party.stage === 'sum') await finishRound(room, party)
    else {
      const finished = (await room.store.get<Finished>('finished'))?.value.round ?? 0
      const passed = room.store.observe<Passed>(`passed/${finished}`)
      const last = finished === 0 ? undefined : await until(passed, (found) => found?.value, party.signal)
      if (finished >= job.rounds) return
      // The fence refuses a part that comes after its stage.
      await room.store.set(`part/${job.member}`, await job.work(finished + 1, last), { fence: party })
    }
    await party.arrive()
  }
}

/** Every page tries this, and the first one succeeds. The parts are deleted with it, so none counts twice. */
async function finishRound(room: Room, fence: Fence): Promise<void> {
  const last = await room.store.get<Finished>('finished')
  const parts = await room.store.entries<number>('part/')
  if (parts.length === 0) return
  const { round, result: before } = last?.value ?? { round: 0, result: 0 }
  const result = parts.reduce((sum, { value }) => sum + value, 0)
  await room.store.transact({
    compare: [{ key: 'finished', revision: last?.revision ?? 0 }],
    then: [
      { set: 'finished', value: { round: round + 1, result, before }, fence },
      ...parts.map(({ key }) => ({ delete: key })),
    ],
  })
}

/**
 * Call it in every page, with the room of its team: the page coordinates whenever it is elected. Resolves when
 * the page leaves that room. Stay after the last round, since another team may still have to hear of it.
 * Rejects with a `RangeError` if `team` is not one of `teams`.
 */
export async function coordinate(room: Room, hierarchy: Hierarchy): Promise<void> {
  const { team, teams } = hierarchy
  if (!teams.includes(team)) throw new RangeError(`team: expected one of ${teams.join(', ')}, got ${team}`)
  await room.election('coordinator').lead((leadership) => represent(room, hierarchy, leadership))
}

/** Keeps no progress of its own, so a successor simply begins here. */
async function represent(room: Room, hierarchy: Hierarchy, leadership: Leadership): Promise<never> {
  const { team, teams } = hierarchy
  // Without `until: 'local'`, `join` would wait for a majority of the former coordinators.
  await using parent = await hierarchy.joinParent({ until: 'local', signal: leadership.signal })
  // If the parent room fails here, as on a full disk, this page steps down.
  const failed = new AbortController()
  parent.addEventListener('statuschange', () => parent.status === 'failed' && failed.abort(parent.error))
  const { signal } = failed
  leadership.signal.throwIfAborted()
  leadership.signal.addEventListener('abort', () => failed.abort(leadership.signal.reason), { signal })
  const finished = room.store.observe<Finished>('finished')

  for (let round = 0; ;) {
    const own = await until(finished, (found) => (found && found.value.round > round ? found.value : undefined), signal)
    round = own.round
    // Also if this team has passed the round: another one may not have heard of it.
    parent.presence.declare({ team, ...own })
    if (await room.store.get(`passed/${round}`)) continue
    const allResults = (reports: ReadonlyMap<string, Report>) => {
      const results = resultsOf(round, reports.values())
      const missing = teams.filter((team) => !results.has(team))
      hierarchy.onWaiting(round, missing)
      return missing.length === 0
        ? Object.fromEntries([...results].filter(([team]) => teams.includes(team)))
        : undefined
    }
    const results = await until(parent.presence, allResults, signal)
    await room.store.set(`passed/${round}`, { round, results }, { fence: leadership })
  }
}

/**
 * The results of a round, by team: a team with two coordinators counts once. A team may be one round
 * ahead, and no more, since its next round cannot pass without the other teams.
 */
function resultsOf(round: number, reports: Iterable<Report>): Map<string, number> {
  const results = new Map<string, number>()
  for (const report of reports) {
    if (report.round === round) results.set(report.team, report.result)
    if (report.round === round + 1) results.set(report.team, report.before)
  }
  return results
}

/** Resolves with the first result of `pick` that is defined. Rejects with the reason of the signal. */
async function until<T, R>(source: Observable<T>, pick: (value: T) => R | undefined, signal: AbortSignal): Promise<R> {
  signal.throwIfAborted()
  const done = new AbortController()
  return new Promise<R>((resolve, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason), { signal: done.signal })
    const look = (value: T) => {
      const picked = pick(value)
      if (picked !== undefined) resolve(picked)
    }
    source.subscribe(look, { signal: done.signal })
  }).finally(() => done.abort())
}
