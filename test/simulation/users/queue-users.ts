import { RoomQueue } from '../../../src/client/queue.js'
import type { Prng } from '../../../src/simulation/doubles/prng.js'
import type { SimPage } from '../../../src/simulation/page.js'
import type { Simulation } from '../../../src/simulation/simulation.js'
import { HoldChecker } from '../checkers/holds.js'
import { abortAfter, drawLease, goesOn, scopeOf, type UserTools } from './user-tools.js'

const prefix = 'job '

/** No user finishes a task whose value begins with this, so it comes to rest. */
const poison = 'poison '

/** The users of one queue that all pages share. */
export class QueueUsers {
  readonly #sim: Simulation
  readonly #holds: HoldChecker

  constructor(sim: Simulation) {
    this.#sim = sim
    this.#holds = new HoldChecker(sim.world, (task) => sim.log.queues.mayBeHeld(task))
  }

  /** One user: pushes tasks, and works on one or two at once, so that loads differ. */
  async use(page: SimPage, prng: Prng, tools: UserTools): Promise<void> {
    await page.thread.sleep(prng.between(0, 1_000))
    const loops = Array.from({ length: prng.integer(1, 2) }, async () => {
      while (goesOn(page, tools)) {
        await tools.tolerate('task', () => this.#work(page, prng, tools))
        await page.thread.sleep(prng.tail(200, 2_000))
      }
    })
    await Promise.all([produce(page, prng, tools), ...loops])
  }

  async #work(page: SimPage, prng: Prng, tools: UserTools): Promise<void> {
    const { room, thread } = page
    // Every request gives up at some time, since the queue may stay empty.
    const signal = abortAfter(page, prng.between(0, 6_000))
    const retries = { tries: prng.pick([2, 3, 5]), delay: prng.pick([0, 100, 1_000]) }
    const task = await room.queue<string>(prefix).take({ lease: drawLease(page, prng), signal, ...retries })
    this.#holds.got(page, task)
    if (task.value.startsWith(poison)) return task.release()
    // The user ignores `task.state`, so the fence has to refuse the writes of a lost task.
    await thread.sleep(prng.tail(500, 5_000))
    if (prng.chance(0.5))
      await tools.tolerate(
        'task result',
        async () => void (await room.store.set('result', tools.value(), { fence: task })),
      )
    if (prng.chance(0.2)) return task.release({ after: prng.between(0, 2_000) })
    await task.done()
    if (!this.#sim.log.queues.wasDone(task.token))
      this.#sim.world.convict('queue', `${thread.name} finished ${task.key}, and did not delete it as its holder`)
  }
}

async function produce(page: SimPage, prng: Prng, tools: UserTools): Promise<void> {
  const queue = new RoomQueue<string>(scopeOf(page), prefix, () => tools.value())
  while (goesOn(page, tools)) {
    if (prng.chance(0.1)) await tools.tolerate('retry', async () => void (await queue.retry()))
    else
      await tools.tolerate('push', async () => {
        const key = await queue.push((prng.chance(0.1) ? poison : '') + tools.value())
        // This write takes the task from its holder, if it has one.
        if (prng.chance(0.2)) await page.room.store.set(key, tools.value())
      })
    await page.thread.sleep(prng.between(0, 3_000))
  }
}
