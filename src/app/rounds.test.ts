/** Games and ballots that outlast their pages, in a room of `openRoom` and without options. */
import { describe, expect, it } from 'vitest'
import { everyNth, isThorough } from '../../test/thorough.js'
import type { Room, Verdict, Vote } from '../index.js'
import { observeSaving } from '../mailbox/index.js'
import type { MemoryPage } from '../testing/page.js'
import { planVisits } from './test-window.js'

const ignore = (): void => {}

/** People who open one room by its link. */
async function planRoom() {
  const visits = await planVisits()
  let link: string | undefined
  async function enter(browser: string) {
    const tab = await visits.open(browser, link)
    await visits.done(tab.room.ready)
    if (!link) await tab.shows('Saved')
    link ??= tab.location.href
    return tab
  }
  return { ...visits, enter }
}

describe('[S19] the first game of a room', () => {
  const game = (room: Room, number: number) => room.barrier<string>(`game ${number}`, { parties: 2 })

  const cases = [
    [70, 'rock'],
    [10, '~'.repeat(60_000)],
  ] as const

  it.runIf(isThorough).each(everyNth(cases, 2))(
    'keeps its round, its result and a saved move while %i more are played',
    async (count, move) => {
      const { enter, done, until, network } = await planRoom()
      const [ann, ben] = [await enter('ann'), await enter('ben')]
      const play = (number: number) =>
        done(Promise.all([ann, ben].map(({ room }) => game(room, number).wait({ value: move }))))
      for (let number = 0; number <= count; number++) await play(number)
      // Each visit leaves its moves open.
      await ann.close()
      for (let first = 1; first <= count; first += 35) {
        const { room, close } = await enter('ann')
        for (let number = first; number <= Math.min(count, first + 34); number++)
          game(room, number).wait({ value: 'saved' }).catch(ignore)
        await until(() => room.unsaved.current === 0 && observeSaving(room).current.state === 'saved')
        await close()
        await network.advance(15_000)
      }
      const view = game(ben.room, 0).observe()
      await done(view.loaded)
      expect([view.current.phase, [...(view.current.last?.values.values() ?? [])].map(({ length }) => length)]).toEqual(
        [2, [move.length, move.length]],
      )
      const { phase, values } = await done(game(ben.room, 1).wait({ value: 'answer' }))
      expect([phase, [...values.values()]]).toEqual([2, ['saved', 'answer']])
    },
  )
})

describe('[S25] a ballot', () => {
  /** Each person has a page that asks her. Ann has proposed, and has accepted. */
  async function planBallot(...others: string[]) {
    const plan = await planRoom()
    const { enter, done, until, network } = plan
    async function sit(browser: string) {
      const tab = await enter(browser)
      const questions: { answer(vote: Vote): void; verdict: Promise<Verdict> }[] = []
      await done(
        tab.room.ballots.respond('', ({ verdict }) => {
          verdict.catch(ignore)
          return new Promise((answer) => questions.push({ answer, verdict }))
        }),
      )
      async function accept(): Promise<void> {
        await until(() => questions.length > 0)
        questions[0]?.answer({ vote: 'accept' })
        await network.advance(1_000)
      }
      const heard = () => done(questions[0]?.verdict ?? expect.fail('this page was not asked'))
      return { ...tab, user: tab.room.user, questions, accept, heard }
    }
    const ann = await sit('ann')
    const people = []
    for (const name of others) people.push(await sit(name))
    const withdrawal = new AbortController()
    const verdict = ann.room.ballots.propose('may', 80, { signal: withdrawal.signal })
    verdict.catch(ignore)
    if (others.length > 0) await ann.accept()
    const [ben = ann, cat = ann] = people
    const stored = async () => (await done(ben.room.store.get('may')))?.value
    return { ...plan, sit, ann, ben, cat, verdict, withdrawal, stored }
  }

  it("is refused if only its proposer's user responds, unless the app allows that", async () => {
    const { ann, verdict, done, stored } = await planBallot()
    await expect(done(verdict)).rejects.toMatchObject({
      code: 'conflict',
      message: expect.stringContaining('too few users that respond, 1 of 2'),
    })
    expect(await stored()).toBeUndefined()
    const alone = ann.room.ballots.propose('may', 80, { parties: 1 })
    await ann.accept()
    expect(await done(alone)).toMatchObject({ outcome: 'accepted' })
  })

  it.each(everyNth(['reloads', 'closes', 'crashes'], 3))(
    'goes on if its proposer %s while a colleague thinks',
    async (what) => {
      const { ann, ben, sit, network, stored } = await planBallot('ben')
      if (what === 'crashes') ann.page.crash()
      else ann.page.close()
      const again = what === 'reloads' ? await sit('ann') : ben
      await network.advance(25_000)
      await ben.accept()
      expect(await stored()).toBe(80)
      for (const { heard } of [ben, again]) expect(await heard()).toMatchObject({ outcome: 'accepted', silent: [] })
    },
  )

  it.runIf(isThorough).each(everyNth(['after', 'before'], 2))(
    'asks once, and answers a proposer that wakes %s its end',
    async (when) => {
      const { ann, ben, cat, verdict, network, done } = await planBallot('ben', 'cat')
      ann.page.freeze(20_000)
      await network.advance(when === 'before' ? 25_000 : 15_000)
      await ben.accept()
      expect(await done(verdict)).toMatchObject({ outcome: 'accepted', silent: [cat.user] })
      expect(cat.questions).toHaveLength(1)
    },
  )

  it.runIf(isThorough)('is withdrawn by a signal that aborts while its proposer is offline', async () => {
    const { ben, withdrawal, network } = await planBallot('ben')
    network.goOffline('ann')
    await network.advance(15_000)
    withdrawal.abort()
    await network.advance(1_000)
    network.goOnline('ann')
    expect(await ben.heard()).toMatchObject({ outcome: 'undecided', reason: 'withdrawn' })
    expect(ben.questions).toHaveLength(1)
  })

  it.runIf(isThorough)('counts a voter as silent as soon as he calls `leave()`', async () => {
    const { ben, verdict, network, done } = await planBallot('ben')
    let ended: Verdict | undefined
    void verdict.then((one) => (ended = one))
    await done(ben.room.leave())
    await network.advance(3_000)
    expect(ended).toMatchObject({ outcome: 'undecided', silent: [ben.user] })
  })

  it.each(everyNth(['crashes', 'closes', 'goes offline'], 3))(
    'counts a voter as silent who %s for good',
    async (what) => {
      const { ben, verdict, network, done } = await planBallot('ben')
      if (what === 'closes') ben.page.close()
      else if (what === 'crashes') ben.page.crash()
      else network.goOffline('ben')
      expect(await done(verdict)).toMatchObject({ outcome: 'undecided', silent: [ben.user] })
    },
  )

  it
    .runIf(isThorough)
    .each(everyNth(['stands in a dialog', 'reloads', 'is offline for 5 s', 'leaves in a second tab'], 4))(
    'waits for a voter who %s',
    async (what) => {
      const { ben, sit, verdict, network, done } = await planBallot('ben')
      if (what === 'reloads') ben.page.close()
      const his = what === 'reloads' ? await sit('ben') : ben
      if (what === 'leaves in a second tab') await done((await sit('ben')).room.leave())
      const { thread } = ben.page as MemoryPage
      if (what === 'stands in a dialog') thread.block()
      if (what === 'is offline for 5 s') network.goOffline('ben')
      await network.advance(5_000)
      network.goOnline('ben')
      await network.advance(30_000)
      if (what === 'stands in a dialog') thread.unblock()
      await his.accept()
      expect(await done(verdict)).toMatchObject({ outcome: 'accepted', silent: [] })
    },
  )

  it.runIf(isThorough)('stays ended for a silent voter who returns after all have left', async () => {
    const { ann, ben, sit, verdict, network, done } = await planBallot('ben')
    await ben.close()
    expect(await done(verdict)).toMatchObject({ outcome: 'undecided' })
    await ann.close()
    const again = await sit('ben')
    await network.advance(5_000)
    expect(again.questions).toEqual([])
  })

  it.runIf(isThorough)('is not ended by an offline page, which cannot tell who has gone', async () => {
    const { ann, ben, cat, verdict, network, done } = await planBallot('ben', 'cat')
    network.goOffline('ann')
    await network.advance(30_000)
    await ben.accept()
    network.goOnline('ann')
    for (const told of [await done(verdict), await ann.heard(), await ben.heard()])
      expect(told).toMatchObject({ outcome: 'accepted', silent: [cat.user] })
  })
})
