/**
 * A hyperparameter search in rounds. An elected coordinator fills a queue with trials, all tabs run
 * them, a barrier ends the round, and a ballot decides whether its winner becomes the key `best`.
 * All progress is in the store, so the next coordinator goes on where a closed one stopped.
 */
import type { Fence, Leadership, Room, Verdict } from 'comity'

export type Settings = { rate: number; units: number }
export type Trial = Settings & { round: number }
export type Result = Trial & { loss: number; weights: number[]; worker: string }

export interface Search {
  rounds: number
  /** The settings to try in a round, counted from 1. */
  suggest(round: number, best: Settings | undefined): Settings[]
  run(trial: Trial): Promise<Result>
  /** The loss of a result on data that only this tab has. */
  validate(result: Result): number
  /** Called in the coordinator's tab. */
  onVerdict(winner: Result, verdict: Verdict): Promise<void>
}

/** How long a ballot waits for a tab that has closed, ms. An open tab votes at once. */
const ballotMs = 5_000

/**
 * Call it in every tab. Resolves after the last round. Rejects with the code `lock-lost`,
 * `stale-fence` or `outcome-unknown` if the others have gone on without this tab: call it again.
 */
export async function search(room: Room, job: Search): Promise<void> {
  await using _voter = await room.ballots.respond<Result>('best', async ({ value }) => {
    const best = await room.store.get<Result>('best')
    const loss = job.validate(value)
    const isWorse = best !== undefined && loss > job.validate(best.value)
    return { vote: isWorse ? 'reject' : 'accept', rationale: `loss ${loss.toFixed(3)} on its data` }
  })
  await using party = await room.pipeline('round', ['plan', 'work'], { parties: 1 }).join()
  const ended = new AbortController()
  let leadership: Leadership | undefined
  const standing = room
    .election('coordinator')
    .stand({ signal: ended.signal })
    .then(
      (won) => {
        leadership = won
      },
      (error: unknown) => ended.abort(error),
    )
  try {
    while ((await roundOf(room)) <= job.rounds) {
      ended.signal.throwIfAborted()
      if (party.stage === 'work') await work(room, job)
      else if (leadership) await plan(room, job, leadership)
      await party.arrive()
    }
  } finally {
    ended.abort()
    await standing
    await leadership?.release()
  }
}

async function roundOf(room: Room): Promise<number> {
  return (await room.store.get<number>('round'))?.value ?? 0
}

/** Puts the winner of the finished round to the vote, and opens the next round. */
async function plan(room: Room, job: Search, fence: Fence): Promise<void> {
  // Trials are left if all tabs were closed in the middle of a round.
  if (!(await isDrained(room))) return
  const finished = await roundOf(room)
  const results = await room.store.entries<Result>(`result/trial/${finished}/`)
  const [winner] = results.map(({ value }) => value).sort((a, b) => a.loss - b.loss)
  if (winner) {
    const verdict = await room.ballots.propose('best', winner, { accept: 0.6, timeout: ballotMs, fence })
    await job.onVerdict(winner, verdict)
    // Too many voters have closed. The next `plan` stage asks those that are left.
    if (verdict.outcome === 'undecided') return
  }
  const round = finished + 1
  const best = await room.store.get<Result>('best')
  const settings = round <= job.rounds ? job.suggest(round, best?.value) : []
  // A task is a key with the queue's prefix, so one transaction opens the round and fills the queue.
  const trials = settings.map((each, i) => ({ set: `trial/${round}/${i}`, value: { ...each, round } }))
  await room.store.transact({ then: [{ set: 'round', value: round }, ...trials] }, { fence })
}

/** Runs trials until all are done, also those that a closed tab had taken. */
async function work(room: Room, job: Search): Promise<void> {
  const trials = room.queue<Trial>('trial/')
  const stop = new AbortController()
  await Promise.all([
    trials.work(async (task) => room.store.set(`result/${task.key}`, await job.run(task.value), { fence: task }), {
      signal: stop.signal,
    }),
    trials.drained().finally(() => stop.abort()),
  ])
}

/** A trial that has failed five times is dead-lettered, and the search goes on without it. */
async function isDrained(room: Room): Promise<boolean> {
  const view = room.queue('trial/').observe()
  await view.loaded
  return (await room.store.entries('trial/')).length === view.current.resting.length
}
