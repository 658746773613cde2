/** The example rock-paper-scissors, copied into a plain Vite project, among people with phones. */
import process from 'node:process'
import { setTimeout as pass } from 'node:timers/promises'
import { afterAll, beforeAll, describe, it } from 'vitest'
import { freePort } from '../../scripts/port.js'
import { isThorough } from '../thorough.js'
import { atDesk, expect } from '../tools/desk.js'
import { Project } from '../tools/project.js'
import { copyBarrierGame, enterAs, makePlainApp } from './plain-app.js'
import { Visitor } from './visitors.js'

/** How long a phone stays locked, ms: longer than a lease, after which any other arrival has ended. */
const lockedFor = isThorough ? 40_000 : 12_000

const names = ['Ann', 'Ben', 'Cat']
const statusOf = ({ page }: Visitor) => expect(page.getByRole('status'))

describe.skipIf(process.platform === 'win32')('[S19] rock-paper-scissors', { timeout: 900_000 }, () => {
  let app: Project
  beforeAll(async () => {
    app = new Project()
    await makePlainApp(app)
    copyBarrierGame(app, 'src/main.tsx')
  })
  afterAll(() => app.remove())

  /** Seats so many people, and starts their game. */
  const play = (count: number, story: (people: Visitor[], link: string) => Promise<void>) =>
    atDesk(app.folder, async ({ start }) => {
      const { url } = await start('run', 'dev', '--', '--host', '127.0.0.1', '--port', String(await freePort()))
      const people = Array.from({ length: count }, () => new Visitor(app.folder))
      let link = url
      for (const [i, person] of people.entries()) {
        await person.open(link)
        await enterAs(person.page, names[i] ?? '')
        await person.sees(`Players: ${names.slice(0, i + 1).join(', ')}`)
        link = person.page.url()
      }
      await people[0]?.press('Start')
      for (const person of people) await person.sees('Round 1: 0 moved')
      await story(people, link)
    })

  async function move(person: Visitor, value: string, shown: string): Promise<void> {
    await person.press(value)
    await person.sees(shown)
    await statusOf(person).toHaveText(/^Saved/)
  }

  it('passes the type check', async () => {
    await app.run('npm', 'exec', '--no', 'tsc')
  })

  it('counts the moves of locked phones, and one from a tunnel', () =>
    play(2, async (people) => {
      const [ann, ben] = people as [Visitor, Visitor]
      await move(ann, 'Rock', 'Round 1: you have moved')
      await ann.closeLid()
      await pass(lockedFor)
      await ben.press('Paper')
      await ben.sees('Ann: 0 Rock\nBen: 1 PaperRound 2: 0 moved')
      ann.mend()
      await ann.sees('Ann: 0 Rock\nBen: 1 PaperRound 2: 0 moved')

      await move(ann, 'Scissors', 'Round 2: you have moved')
      await ann.closeLid()
      await pass(lockedFor)
      await move(ben, 'Paper', 'Round 3: 0 moved')
      await ben.closeLid()
      ann.mend()
      await ann.sees('Ann: 1 Scissors\nBen: 1 PaperRound 3: 0 moved')
      ben.mend()
      await ben.sees('Ann: 1 Scissors\nBen: 1 PaperRound 3: 0 moved')

      await ann.sees('Saved')
      await ann.loseNetwork()
      await ann.press('Rock')
      await move(ben, 'Scissors', 'Round 3: you have moved')
      await pass(lockedFor)
      // A page that has not yet noticed the tunnel may take the move into its draft.
      await expect(ann.page.locator('body')).toContainText(/Round 3: (sending your move|you have moved)/)
      await statusOf(ann).toHaveText(/^(Saving…|Only on this device)/)
      ann.mend()
      for (const person of people) {
        await person.sees('Ann: 2 Rock\nBen: 1 ScissorsRound 4: 0 moved')
        await statusOf(person).toHaveText('Saved')
      }
    }))

  // `src/mailbox/saving/lasting-votes.test.ts` and the example's test have this story too.
  if (isThorough)
    it('passes each round among three who are online in turn, and counts it once', () =>
      play(3, async (people, link) => {
        const [ann, ben, cat] = people as [Visitor, Visitor, Visitor]
        for (const person of people) await person.sees('Saved')
        for (const person of people) await person.close()
        const visits = [
          [ann, 'Round 1: 0 moved', 'Rock', 'Round 1: you have moved'],
          [ben, 'Round 1: 1 moved', 'Rock', 'Round 1: you have moved'],
          [cat, 'Round 1: 2 moved', 'Paper', 'Cat: 1 PaperRound 2: 0 moved'],
          [ben, 'Cat: 1 PaperRound 2: 0 moved', 'Paper', 'Round 2: you have moved'],
          [ann, 'Cat: 1 PaperRound 2: 1 moved', 'Scissors', 'Round 2: you have moved'],
          [cat, 'Round 2: 2 moved', 'Paper', 'Ann: 1 Scissors\nBen: 0 Paper\nCat: 1 PaperRound 3: 0 moved'],
        ] as const
        for (const [person, before, value, after] of visits) {
          await person.open(link)
          await person.sees(before)
          await move(person, value, after)
          await person.kill()
        }
        await ann.open(link)
        await ann.sees('Ann: 1 Scissors\nBen: 0 Paper\nCat: 1 PaperRound 3: 0 moved')
      }))
})
