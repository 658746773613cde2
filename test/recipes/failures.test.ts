import { expect, it } from 'vitest'
import type { Room } from '../../src/index.js'
import { observeSaving } from '../../src/mailbox/index.js'
import { planTrip } from '../../src/mailbox/test-trip.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { blankPage, blockOf, evaluate, itRunsEveryBlock, RecipeStory, threeTabs } from './harness.js'

const manual = 'docs/reference/failures.md'
const block = (quote: string) => blockOf(manual, quote)

it('the button pauses when the room has failed', async () => {
  const { story, a } = await threeTabs('failed')
  const document = blankPage()
  await story.run(a, block("'Answer'"), { document })
  const { condition } = a.browser.disks.get(a.page.peerId) ?? expect.fail()
  condition.isFull = true
  story.watch(a.page.room.store.set('title', 'too much'))
  await story.until(() => a.page.room.status === 'failed')
  await story.pass(100)
  expect(document.querySelector('button')?.disabled).toBe(true)
})

it('pauses the button only while the page is cut off', async () => {
  const story = new RecipeStory('banner', { registrar: true })
  const [a, b, c] = (await story.open(1, 1, 1)) as [SimTab, SimTab, SimTab]
  const document = blankPage()
  await story.run(a, block("'Answer'"), { document })
  const isPaused = () => document.querySelector('button')?.disabled === true
  await story.pass(100)
  expect(isPaused()).toBe(false)
  story.cutOff(a, [b, c])
  await story.until(isPaused)
  expect(a.page.room.status).toBe('no-quorum')
  story.heal()
  await story.until(() => !isPaused(), 30_000)
})

it('[X7][X8] a pair without the server wins a seat, but only that of the third person is final', async () => {
  const { enter, network, done, until } = await planTrip()
  const saved = ({ room }: { room: Room }) => until(() => observeSaving(room).current.state === 'saved')
  async function sit({ room }: { room: Room }) {
    const isFinal = await evaluate<() => boolean>(block('seat/7'), { observeSaving, room }, 'isFinal')
    const seat = room.store.observe('seat/7')
    seat.subscribe(() => {})
    expect(await done(room.store.compareAndSet('seat/7', { revision: 0 }, room.user))).toBe(true)
    await until(() => seat.current?.value === room.user)
    return isFinal
  }
  const [ann, ben] = [await enter('ann'), await enter('ben')]
  await until(() => ann.room.members.current.filter(({ role }) => role === 'voter').length === 2)
  await Promise.all([saved(ann), saved(ben)])
  network.cutMailbox()
  const isHers = await sit(ann)
  await network.advance(5_000)
  expect(isHers()).toBe(false)
  for (const { page } of [ann, ben]) page.crash()
  network.healMailbox()
  await until(await sit(await enter('cat')))
})

itRunsEveryBlock(manual)
