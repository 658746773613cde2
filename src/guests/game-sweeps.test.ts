/** A guest's actions, with a fault at each instant of their way. */
import { expect, it } from 'vitest'
import { everyNth, isThorough } from '../../test/thorough.js'
import type { ReplicateOptions } from '../reducer/index.js'
import { createTable, log } from './test-table.js'

/** Three actions take about 200 ms at a latency of 10 ms. */
const step = isThorough ? 3 : 19
const instants = Array.from({ length: Math.ceil(200 / step) }, (_, i) => i * step)
/** In CI each story takes every sixth instant, and the next story takes others. */
const instantsOf = (turn: number) => everyNth(instants, isThorough ? 18 : 6, turn)
/** Two members give one action different times, and only one of those may ever show. */
const timed: ReplicateOptions<string[], string> = {
  ...log,
  dice: 'secret',
  reduce: (state, word, context) => log.reduce(state, `${word} ${context.madeAt} ${context.random()}`, context),
}
const wordsOf = (state: readonly string[] = []) => state.map((entry) => entry.split(' ')[0])

/** Ann and Ben are guests of the laptop. */
async function seat(at: number, leads: boolean) {
  const table = await createTable(timed, {}, { seed: `at ${at}` })
  const first = leads ? null : await table.join('first')
  const laptop = await table.dealer('laptop')
  const ann = await table.player(await laptop.invite('ann'), 'ann')
  const ben = await table.player(await laptop.invite('ben'), 'ben')
  const tablet = await table.dealer('tablet')
  if (!first) await table.join('third')
  await table.network.settle()
  return { ...table, laptop, tablet, ann, ben, third: first ? 'first' : 'third' }
}

for (const [turn, fault] of ['closes', 'crashes', 'freezes', 'is cut off'].entries())
  it.runIf(isThorough || fault === 'crashes').each(everyNth([true, false], 2))(
    `[U10] each action counts once if its member ${fault} (as leader: %s)`,
    { timeout: 600_000 },
    async (leads) => {
      for (const at of instantsOf(turn + Number(leads))) {
        const { network, soon, laptop, tablet, ann, ben, third } = await seat(at, leads)
        const results = Promise.allSettled([...['a', 'no', 'b'].map(ann.game.dispatch), ben.game.dispatch('x')])
        await network.advance(at)
        if (fault === 'closes') laptop.page.close()
        else if (fault === 'crashes') laptop.page.crash()
        else if (fault === 'freezes') laptop.page.freeze(8_000)
        else network.partition(['laptop'], ['tablet', third, 'ann', 'ben'])
        const names = (await soon(results, fault === 'closes' ? 1_500 : 10_000)).map((one) =>
          one.status === 'rejected' ? one.reason.name : 'ok',
        )
        expect(names, `at ${at}`).toEqual(['ok', 'ActionRefusedError', 'ok', 'ok'])
        network.heal()
        await network.advance(12_000)
        const end = tablet.game.confirmed
        expect(wordsOf(end).sort(), `at ${at}`).toEqual(['a', 'b', 'x'])
        for (const { views } of [ann, ben]) {
          expect(views.at(-1)).toEqual(end)
          for (const [i, view = []] of views.entries())
            expect((views[i + 1] ?? end).slice(0, view.length)).toEqual(view)
        }
        expect([laptop, tablet, ann, ben].flatMap(({ errors }) => errors)).toEqual([])
        await network.close()
      }
    },
  )

const guestFaults = ['reloads', 'crashes', 'opens a second tab', 'reloads with its member']

it.each(isThorough ? guestFaults : ['reloads with its member'])(
  '[U10] each action counts once if its guest %s',
  { timeout: 600_000 },
  async (fault) => {
    for (const at of instantsOf(guestFaults.indexOf(fault))) {
      const { network, player, laptop, tablet, ann } = await seat(at, at % 2 === 0)
      let wasTold = false
      for (const word of ['a', 'no', 'b']) ann.game.dispatch(word).catch(() => (wasTold = true))
      await network.advance(at)
      if (fault === 'crashes') ann.page.crash()
      else if (fault !== 'opens a second tab') ann.page.close()
      if (fault === 'reloads with its member') laptop.page.close()
      const { game, act } = await player(ann.ticket, 'ann')
      await act('c')
      await network.advance(2_000)
      expect(wordsOf(tablet.game.confirmed), `at ${at}`).toEqual(['a', 'b', 'c'])
      expect([game.current, game.pending]).toEqual([tablet.game.confirmed, 0])
      if (fault !== 'opens a second tab')
        expect(game.dropped).toMatchObject(wasTold ? [] : [{ action: 'no', reason: 'refused' }])
      await game.dismiss(game.dropped.map(({ id }) => id))
      expect((await player(ann.ticket, 'ann')).game.dropped).toEqual([])
      await network.close()
    }
  },
)

it('[U11] a member that is behind shows a guest nothing until it has caught up', async () => {
  const { network, until, ann, third } = await seat(0, true)
  await ann.act('a')
  network.partition(['tablet'], ['laptop', third, 'ann'])
  await ann.act('b')
  network.partition(['tablet', 'ann'], ['laptop', third])
  await until(() => ann.table.status === 'no-quorum')
  void ann.game.dispatch('c')
  await network.advance(3_000)
  expect(wordsOf(ann.game.current)).toEqual(['a', 'b'])
  network.heal()
  await until(() => ann.game.pending === 0)
  expect(wordsOf(ann.game.current)).toEqual(['a', 'b', 'c'])
})

it('[U10] an action waits while the only member reloads, and its guest is told why', async () => {
  const { network, soon, dealer, player } = await createTable(log)
  const laptop = await dealer('laptop')
  const ann = await player(await laptop.invite('ann'))
  const results = Promise.all(['a', 'b'].map(ann.game.dispatch))
  await network.advance(12)
  laptop.page.close()
  await network.advance(5_000)
  expect(ann.waits).toEqual(['no-member'])
  await dealer('laptop')
  await soon(results)
  expect(ann.game.current).toEqual(['a', 'b'])
})
