import { expect, it, vi } from 'vitest'
import type { JoinOptions, Room } from '../../src/index.js'
import { observeSaving } from '../../src/mailbox/index.js'
import { planWitnessedTrip } from '../../src/mailbox/test-trip.js'
import { createRepeatingNetwork } from '../../src/testing/test-repeating.js'
import { abroad, allInOne, night, ready, set, storeOf, visit } from '../scenario/apart.js'
import { everyNth } from '../thorough.js'
import { formPage, typeInto } from './form-page.js'
import {
  blankPage,
  blockOf,
  evaluate,
  failing,
  failure,
  guideOptions,
  guideRoom,
  itRunsEveryBlock,
  RecipeStory,
  threeTabs,
  uncaughtErrors,
  withoutMailbox,
} from './harness.js'

const manual = [
  'docs/guide/offline.md',
  'docs/guide/backups.md',
  'docs/reference/alone.md',
  'docs/reference/without-mailbox.md',
  'docs/reference/service-worker.md',
]

/** Two browsers have worked together, and `b` has left first. */
async function yesterday(seed: string, options: JoinOptions = withoutMailbox) {
  const story = new RecipeStory(seed, abroad)
  const [a, b] = [await ready(story, visit(story, options)), await ready(story, visit(story, options))]
  for (const key of ['title', 'note']) await set(story, a, key, 'old')
  await story.pass(3_000)
  await night(story, b)
  for (const key of ['title', 'note']) await set(story, a, key, 'of a')
  await story.until(() => a.page.room.unsaved.current === 0)
  await night(story, a)
  return { story, a, b }
}

it('a lone page shows its last title, says that it loads, and goes on from the saved work', async () => {
  const { story, a, b } = await yesterday('waits', guideOptions)
  const document = blankPage()
  const shown = () => [...document.body.children].map(({ textContent }) => textContent)
  const join = async (_name: string, options: JoinOptions) => visit(story, options, b).page.room
  story.sim.mailbox.delay = () => 2_000
  const started = story.watch(
    evaluate<Room>(blockOf(manual, 'words[reason]'), { document, options: guideOptions, join }, 'room'),
  )
  await story.pass(3_000)
  expect(shown()).toEqual(['old', 'Loading'])
  const room = await story.end(started)
  await story.settle(room.ready)
  await story.pass(500)
  expect(shown()).toEqual(['of a', ''])
  const other = await ready(story, visit(story, guideOptions, a))
  await story.settle(room.leave())
  await set(story, other, 'title', 'later')
  expect(shown()[0]).toBe('of a')
})

it('a lone page whose view has failed names the missing peer, and shows the next title', async () => {
  const { story, a, b } = await yesterday('failing view')
  const [errors, document, onWaiting] = [uncaughtErrors(), blankPage(), vi.fn()]
  async function join() {
    vi.spyOn(document.querySelector('h1') as Element, 'textContent', 'set').mockImplementationOnce(failing())
    return visit(story, { until: 'local', onWaiting }, b).page.room
  }
  const started = story.watch(evaluate(blockOf(manual, 'words[reason]'), { document, options: guideOptions, join }))
  await story.pass(3_000)
  expect(onWaiting.mock.calls).toMatchObject([[{ reason: 'no-quorum', missing: [a.page.peerId] }]])
  visit(story, {}, a)
  await story.end(started)
  await story.until(() => document.querySelector('h1')?.textContent === 'of a')
  await story.pass(500)
  expect([errors, document.body.textContent]).toEqual([[failure], 'of a'])
})

it('a room without a title shows the default, and stores none', async () => {
  const { story, a } = await threeTabs('default')
  const document = blankPage()
  await story.run(a, blockOf(manual, 'words[reason]'), {
    document,
    options: guideOptions,
    join: async () => a.page.room,
  })
  await story.until(() => document.body.textContent === 'Our notes')
  expect(await storeOf(story, a)).toEqual({})
})

it('a title that is typed offline shows at once, and is listed if it collides', async () => {
  const { network, done, until } = await planWitnessedTrip()
  const open = async (browser: string) => {
    const given = { join: network.page(browser).join, document: formPage() }
    type Shown = { room: Room; input: HTMLInputElement }
    const { room, input } = await done(evaluate<Shown>(blockOf(manual, 'Our trip'), given, '{ room, input }'))
    await until(() => input.value === 'Our trip' && !input.readOnly)
    const type = (text: string) => {
      typeInto(input, text)
      return network.advance(1_000)
    }
    return { room, input, type }
  }
  const [ann, ben] = [await open('ann'), await open('ben')]
  await network.advance(3_000)
  network.goOffline('ann')
  await ann.type('Porto')
  await ben.type('Rome')
  expect([ann.input.value, ben.input.value]).toEqual(['Porto', 'Rome'])
  await until(() => observeSaving(ben.room).current.state === 'saved')
  network.goOnline('ann')
  await until(() => ann.input.value === 'Rome' && ann.room.unmerged.current.length > 0)
  expect(ann.room.unmerged.current).toMatchObject([{ key: 'title', value: 'Porto' }])
})

it('each conflict is settled once, after a failing question and a reload, and the loop ends at leave()', async () => {
  const { story, a, b } = await yesterday('conflicts')
  const alone = await ready(story, visit(story, { partition: 'continue' }, b))
  await set(story, alone, 'title', 'of b')
  await story.settle(alone.page.room.store.delete('note'))
  await allInOne(story, [alone, visit(story, {}, a)])
  const block = blockOf(manual, 'askToKeep')
  await expect(story.run(alone, block, { askToKeep: failing() })).rejects.toBe(failure)
  await story.reload(alone)
  const askToKeep = vi.fn(() => true)
  const loop = story.start(alone, block, { askToKeep })
  await story.until(() => alone.page.room.unmerged.current.length === 0)
  expect([await storeOf(story, alone), askToKeep.mock.calls.length]).toEqual([{ title: 'of b' }, 2])
  await story.leave(alone)
  await story.end(loop)
})

it('a backup fills another room', async () => {
  await using network = createRepeatingNetwork()
  const { join } = network.page()
  const earlier = await network.page().join(guideRoom, guideOptions)
  await earlier.store.set('title', 'Trip')
  const result = "[written, skipped, await other.store.entries('')]"
  expect(await evaluate(blockOf(manual, 'other.import'), { join }, result)).toMatchObject([
    2,
    [],
    [
      { key: 'day', value: 'Monday' },
      { key: 'title', value: 'Trip' },
    ],
  ])
})

it('gates that have worked apart keep all tickets and sales, and list the ticket that both have admitted', async () => {
  type Calls = { admit(ticket: string, gate: string): Promise<boolean>; sell(gate: string): Promise<unknown> }
  const { story, a, b } = await yesterday('gates')
  const showConflicts = vi.fn()
  const tabs: (typeof a)[] = []
  async function open(browser: typeof a): Promise<Calls> {
    const join = async (_name: string, options: JoinOptions) => {
      const tab = visit(story, { ...options, signaling: 'wss://box.example/signal' } as JoinOptions, browser)
      tabs.push(tab)
      return tab.page.room
    }
    return evaluate<Calls>(blockOf(manual, 'showConflicts'), { join, showConflicts }, '({ admit, sell })')
  }
  for (const [gate, browser] of Object.entries({ a, b })) {
    const { admit, sell } = await open(browser)
    await story.settle(Promise.all([admit(gate, gate), admit('both', gate), sell(gate)]))
    await night(story, ...tabs.splice(0))
  }
  await open(a)
  await open(b)
  await allInOne(story, tabs)
  for (const tab of tabs)
    expect(await storeOf(story, tab)).toMatchObject({ 'ticket/a': 'a', 'ticket/b': 'b', 'sales/a': 1, 'sales/b': 1 })
  expect(showConflicts).toHaveBeenCalledWith(['ticket/both'])
})

it('opens the room first and registers the service worker once it is ready, also if that is refused', async () => {
  const { story, a } = await threeTabs('offline start')
  a.reload()
  const navigator = { serviceWorker: { register: () => Promise.reject(failure) } }
  const room = await story.run<Room>(a, blockOf(manual, 'serviceWorker'), { navigator }, 'room')
  expect([room.status, story.logged]).toEqual(['joining', []])
  await story.until(() => story.logged.length > 0)
  expect([room.status, story.logged]).toEqual(['ready', [[failure]]])
})

it.each(everyNth([false, true], 2, 1))(
  'a plan stays checked out through a journey (taken over: %s)',
  async (isTakenOver) => {
    const { network, enter, done, until } = await planWitnessedTrip()
    type Calls = { checkOut(mayTakeOver?: boolean): Promise<boolean>; checkIn(): Promise<boolean> }
    async function open(name: string) {
      const [person, input] = [await enter(name), { readOnly: false }]
      const given = { room: person.room, input }
      return {
        ...person,
        input,
        ...(await evaluate<Calls>(blockOf(manual, 'checkOut'), given, '{ checkOut, checkIn }')),
      }
    }
    const [home, ben] = [await open('ann'), await open('ben')]
    expect(await done(Promise.all([home.checkOut(), network.advance(100).then(() => ben.checkOut())]))).toEqual([
      true,
      false,
    ])
    await home.saved()
    network.goOffline('ann')
    await home.crash()
    await network.advance(60_000)
    const ann = await open('ann')
    await until(() => !ann.input.readOnly)
    await ann.set('plan/text', 'of Ann')
    expect([await done(ben.checkOut()), ben.input.readOnly]).toEqual([false, true])
    if (isTakenOver) {
      expect(await done(ben.checkOut(true))).toBe(true)
      await ben.set('plan/text', 'of Ben')
    }
    const checkedIn = ann.checkIn()
    network.goOnline('ann')
    expect(await done(checkedIn)).toBe(!isTakenOver)
    await until(() => ann.input.readOnly)
    expect(await done(ben.checkOut())).toBe(true)
    expect([(await ben.store())['plan/text'], ann.room.unmerged.current.map(({ value }) => value)]).toEqual(
      isTakenOver ? ['of Ben', ['of Ann']] : ['of Ann', []],
    )
  },
)

itRunsEveryBlock(manual, {
  logOut: 'needs a mailbox: logout.test.ts runs it',
})
