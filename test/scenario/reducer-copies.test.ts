import { expect, it } from 'vitest'
import { replicate } from '../../src/reducer/index.js'
import { abroad, allInOne, ready, set, visit } from './apart.js'
import { Story } from './story.js'

const list = { initial: [] as string[], reduce: (state: string[], word: string) => [...state, word] }

it('[N4][G8] a tab that finds the copy of its own history, which another tab has left, still brings its actions', async () => {
  const story = new Story('two tabs', abroad)
  const { ether } = story.sim
  const office = await ready(story, visit(story))
  const first = await ready(story, visit(story, { partition: 'continue' }))
  const atOffice = replicate(office.page.room, 'game', list)
  await story.settle(atOffice.dispatch('together'))
  first.close()
  await story.pass(2_000)
  ether.estrange('a', 'b')
  first.reload()
  await ready(story, first)
  await set(story, office, 'title', 'new')
  await story.settle(replicate(first.page.room, 'game', list).dispatch('alone'))
  const second = await ready(story, visit(story, { partition: 'continue' }, first))
  await story.pass(2_000)

  // The first tab is the only voter of its history. It sleeps while the second one reaches the office.
  const [stays, other] = [first.page.peerId, office.page.peerId]
  first.freeze(8_000)
  ether.block(other, stays, true)
  ether.block(second.page.peerId, stays, true)
  ether.reconcile('a', 'b')
  await story.until(() => second.browser.merges?.unmerged.length === 1, 7_000, 'the copy')
  second.close()
  ether.estrange('a', 'b')
  await story.pass(6_000)

  ether.heal()
  ether.reconcile('a', 'b')
  await allInOne(story, [office, first])
  await story.until(() => atOffice.confirmed.length === 2, 10_000, 'the merge')
  expect(atOffice.confirmed).toEqual(['together', 'alone'])
})
