/** A user who reloads keeps the place in a phase, and the vote. The votes run the sample of the docs. */
import { describe, expect, it, vi } from 'vitest'
import type { BarrierOptions } from '../../src/client/barrier.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { withLease } from '../scenario/story.js'
import { everyNth, isThorough } from '../thorough.js'
import { blockOf, RecipeStory } from './harness.js'

const block = blockOf('docs/reference/barriers.md', "'estimate'")
/** These rooms are of `join`, so a vote ends with its page. */
const sample = { ...block, text: block.text.replace('parties: 2', "parties: 2, count: 'users'") }
/** How long the docs say that a place is kept, ms. */
const keptFor = 10_000

/** Ann, Ben and Cy, each in a browser of its own. The first of `order` founds the room, and leads. */
async function people(seed: string, order = ['ann', 'ben', 'cy']) {
  const story = new RecipeStory(seed, { ...withLease(10_000), registrar: true })
  const tabs = new Map<string, SimTab>()
  for (const user of order) {
    const browser = story.sim.createBrowser()
    browser.joinOptions = { ...story.joinOptions, user }
    const tab = story.sim.openTab(browser)
    await story.until(() => tab.page.room.status === 'ready')
    tabs.set(user, tab)
  }
  await story.pass(3_000)
  const [ann, ben, cy] = ['ann', 'ben', 'cy'].map((user) => tabs.get(user)) as [SimTab, SimTab, SimTab]
  return { story, ann, ben, cy }
}

/** Runs the sample in the tab's present page. */
async function sit(story: RecipeStory, tab: SimTab) {
  const showCards = vi.fn()
  const showError = (error: unknown) => Promise.reject(error)
  const vote = await story.end(
    story.start<(points: number) => Promise<unknown>>(tab, sample, { showCards, showError }, 'vote'),
  )
  return {
    vote: (points: number) => story.watch(vote(points)),
    canVote: (): boolean => showCards.mock.lastCall?.[0],
    cards: (): object | undefined => showCards.mock.lastCall?.[1] && Object.fromEntries(showCards.mock.lastCall[1]),
  }
}

async function table(seed: string, order?: string[]) {
  const { story, ...tabs } = await people(seed, order)
  const [ann, ben, cy] = [await sit(story, tabs.ann), await sit(story, tabs.ben), await sit(story, tabs.cy)]
  await story.pass(500)
  return { story, tabs, ann, ben, cy }
}

const all = { ann: 1, ben: 2, cy: 3 }

describe('in the sample "Let everyone who is here vote"', () => {
  it.runIf(isThorough)('Ann votes, Cy reloads and votes before Ben does, and the round counts all three', async () => {
    const { story, tabs, ann, ben } = await table('story')
    ann.vote(1)
    await story.pass(500)
    tabs.cy.reload()
    const cy = await sit(story, tabs.cy)
    await story.pass(500)
    expect(cy.canVote()).toBe(true)
    const call = cy.vote(3)
    await story.pass(500)
    ben.vote(2)
    await story.pass(500)
    expect([ann.cards(), cy.cards(), call.value]).toEqual([all, all, expect.objectContaining({ phase: 1 })])
  })

  it.runIf(isThorough)(
    'a vote stays through two reloads and a long wait, and a second one does not change it',
    async () => {
      const { story, tabs, ann, ben, cy } = await table('twice')
      ann.vote(1)
      let again = cy
      cy.vote(3)
      for (let reloads = 0; reloads < 2; reloads++) {
        await story.pass(2 * keptFor)
        tabs.cy.reload()
        again = await sit(story, tabs.cy)
      }
      await story.pass(2 * keptFor)
      expect(again.canVote()).toBe(false)
      again.vote(8)
      await story.pass(500)
      ben.vote(2)
      await story.pass(500)
      expect([again.cards(), again.canVote()]).toEqual([all, true])
    },
  )

  // Each moment is relative to Cy's vote, ms. Null: Cy reloads without a vote.
  const moments = isThorough ? [null, 0, 1, 2, 3, 4, 6, 8, 12, 16, 24, 50, 200] : [null, 0, 4, 200]
  const cases = moments.flatMap((moment, i) =>
    (['before', 'with', 'after'] as const).flatMap((ben, j) =>
      (isThorough ? [0, 1, 2, 3] : [(i + j) % 4]).map((way) => ({ moment, ben, leads: way > 1, crashes: way % 2 > 0 })),
    ),
  )

  it.each(isThorough ? everyNth(cases, 7) : everyNth(cases, 12, 5))(
    'the round counts Cy once, and the next one waits for all: %j',
    async (one) => {
      const order = one.leads ? ['cy', 'ann', 'ben'] : undefined
      const { story, tabs, ann, ben, cy } = await table(JSON.stringify(one), order)
      ann.vote(1)
      if (one.ben === 'before') ben.vote(2)
      await story.pass(500)
      if (one.moment !== null) cy.vote(3)
      if (one.ben === 'with') ben.vote(2)
      await story.pass(one.moment ?? 0)
      if (one.crashes) tabs.cy.crash()
      else if (one.ben === 'after') tabs.cy.close()
      if (one.ben === 'after') {
        ben.vote(2)
        await story.pass(3_000)
      }
      tabs.cy.reload()
      const back = await sit(story, tabs.cy)
      await story.pass(1_000)
      // A vote that has not left the old page was not cast.
      if (!back.cards()) {
        expect([back.canVote(), one.moment === 200]).toEqual([true, false])
        back.vote(3)
        await story.pass(1_000)
      }
      expect([ann, ben, back].map((person) => [person.cards(), person.canVote()])).toEqual(Array(3).fill([all, true]))
      for (const person of [ann, ben]) person.vote(5)
      await story.pass(keptFor + 1_000)
      back.vote(5)
      await story.pass(1_000)
      expect(ann.cards()).toEqual({ ann: 5, ben: 5, cy: 5 })
    },
  )

  it.each(everyNth(['has not voted', 'has voted', 'has voted and reloaded'], 3, 2))(
    'the round goes on after 10 s without a user who %s and closes the page',
    async (what) => {
      const { story, tabs, ann, ben, cy } = await table(what)
      if (what !== 'has not voted') cy.vote(3)
      await story.pass(500)
      if (what === 'has voted and reloaded') {
        tabs.cy.reload()
        await sit(story, tabs.cy)
        await story.pass(2 * keptFor)
      }
      tabs.cy.close()
      await story.pass(1_000)
      ann.vote(1)
      ben.vote(2)
      await story.pass(keptFor - 2_000)
      expect(ann.cards()).toBeUndefined()
      await story.pass(2_000)
      expect(ann.cards()).toEqual({ ann: 1, ben: 2 })
    },
  )

  it.runIf(isThorough)('the round goes on at once without a user who leaves the room', async () => {
    const { story, tabs, ann, ben, cy } = await table('leave')
    cy.vote(3)
    await story.pass(500)
    await story.settle(tabs.cy.page.room.leave())
    ann.vote(1)
    ben.vote(2)
    await story.pass(1_000)
    expect(ann.cards()).toEqual({ ann: 1, ben: 2 })
  })
})

describe('a barrier of users without parties', () => {
  const options: BarrierOptions = { parties: 2, count: 'users', timeout: Infinity }
  const turnOf = (tab: SimTab, more: Partial<BarrierOptions> = {}) =>
    tab.page.room.barrier<string>('turn', { ...options, ...more })

  async function afterReload(seed: string, more: Partial<BarrierOptions> = {}) {
    const { story, ann, cy } = await people(seed)
    story.watch(turnOf(cy, more).wait({ value: 'rock' }))
    await story.pass(500)
    cy.reload()
    await story.until(() => cy.page.room.status === 'ready')
    return { story, ann, cy }
  }

  it.runIf(isThorough)('counts the move of a player who has reloaded and only looks on', async () => {
    const { story, ann } = await afterReload('looks on')
    const { values } = await story.settle(turnOf(ann).wait({ value: 'paper' }), keptFor + 1_000)
    expect(Object.fromEntries(values)).toEqual({ cy: 'rock', ann: 'paper' })
  })

  it('answers a page that calls wait() at each load with the phase of its first call', async () => {
    const { story, ann, cy } = await afterReload('at each load')
    const other = story.watch(turnOf(ann).wait({ value: 'paper' }))
    await story.pass(1_000)
    const verdict = await story.settle(turnOf(cy).wait({ value: 'well' }), 1_000)
    await story.pass(500)
    expect([verdict.values.get('cy'), other.value]).toEqual(['rock', verdict])
  })

  it.runIf(isThorough)('counts a kept move at the time-out', async () => {
    const { story, ann } = await afterReload('time-out', { timeout: 5_000 })
    expect((await story.settle(turnOf(ann, { timeout: 5_000 }).wait(), 5_000)).arrived).toEqual(['cy', 'ann'])
  })

  it.runIf(isThorough)('takes the new options of a page that has reloaded', async () => {
    const { story, cy } = await afterReload('new options')
    const verdict = await story.settle(turnOf(cy, { parties: 1 }).wait({ value: 'well' }), 1_000)
    expect(verdict.values.get('cy')).toBe('well')
  })
})

it.each(everyNth([false, true], 2, 1))(
  'a pipeline of users keeps the stage of a party that reloads; arrived: %s',
  async (arrived) => {
    const { story, ann, ben, cy } = await people('pipeline')
    const join = (tab: SimTab) =>
      story.settle(
        tab.page.room
          .pipeline<'draw' | 'guess', number>('game', ['draw', 'guess'], { parties: 2, count: 'users' })
          .join(),
      )
    const [first, second, third] = [await join(ann), await join(ben), await join(cy)]
    const passed = story.watch(first.arrive({ value: 1 }))
    if (arrived) story.watch(third.arrive({ value: 3 }))
    await story.pass(500)
    cy.reload()
    const back = await join(cy)
    expect(back.stage).toBe('draw')
    story.watch(back.arrive({ value: arrived ? 8 : 3 }))
    await story.pass(500)
    await story.settle(second.arrive({ value: 2 }))
    await story.pass(500)
    expect([Object.fromEntries(passed.value?.values ?? []), back.stage]).toEqual([all, 'guess'])
  },
)

it.each(everyNth([0, 500], 2))(
  'a ballot of users counts a voter that reloads %i ms after the proposal',
  async (moment) => {
    const { story, ann, ben, cy } = await people(`ballot ${moment}`)
    const respond = (tab: SimTab, after: number) =>
      story.settle(
        tab.page.room.ballots.respond('undo', async () => {
          await tab.page.thread.sleep(after)
          return { vote: 'accept' }
        }),
      )
    await respond(ann, 0)
    await respond(ben, 5_000)
    await respond(cy, 0)
    const verdict = ann.page.room.ballots.propose('undo', 1, { accept: 1, count: 'users' })
    await story.pass(moment)
    cy.reload()
    await respond(cy, 0)
    const { outcome, votes } = await story.settle(verdict)
    expect([outcome, votes.map(({ user }) => user).sort()]).toEqual(['accepted', ['ann', 'ben', 'cy']])
  },
)
