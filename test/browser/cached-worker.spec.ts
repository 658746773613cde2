/** A page and a `worker.js` from different deployments, as a cache leaves them. */
import { bridgeVersion } from '../../src/contract/protocol.js'
import { bridgeVersionOf } from '../released/bridge.js'
import { previousRelease } from '../released/builds.js'
import { expect, type Tab, test } from './kit.js'
import { loadBuild } from './released.js'

/** Joins with the worker at that address, and counts one visit under a lock. Resolves with the count, or the error's text. */
function visit({ page }: Tab, name: string, script: string): Promise<unknown> {
  return page.evaluate(
    async ({ name, script }) => {
      const worker = () => new Worker(script, { type: 'module' })
      try {
        const room = await window.kit.comity.join(name, { worker, linger: 0 })
        const lock = await room.locks.acquire('visits')
        await room.channel('news').send('a visit')
        const visits = Number((await room.store.get('visits'))?.value ?? 0) + 1
        await room.store.set('visits', visits)
        await room.store.set('fenced', visits, { fence: lock })
        await room.leave()
        return visits
      } catch (error) {
        return String(error)
      }
    },
    { name, script },
  )
}

for (const release of [previousRelease]) {
  const title = `with a page or a worker of ${release}, join works or says what to do, and the room keeps its data`
  test(title, async ({ meet }) => {
    const meadow = await meet('one browser')
    const tab = await meadow.open((tab) => loadBuild(tab, release))
    const [old, present] = [`/released/${release}/worker.js`, '/worker.js']
    const fits = bridgeVersionOf(release) === bridgeVersion
    const refusal = expect.stringMatching(
      /^WorkerBlockedError: the worker comes from another build.*deploy both together/,
    )

    expect(await visit(tab, 'visited', old)).toBe(1)
    expect.soft(await visit(tab, 'visited', present)).toEqual(fits ? 2 : refusal)
    await loadBuild(tab, 'present')
    expect.soft(await visit(tab, 'visited', old)).toEqual(fits ? 3 : refusal)
    expect(await visit(tab, 'visited', present)).toBe(fits ? 4 : 2)
  })
}
