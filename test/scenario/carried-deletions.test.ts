/**
 * A merge carries the deletion of a key that the room never had, and a late browser brings that key. No key of the room
 * changes, yet the checker of the nights has to tell this from a lost write.
 */
import { describe, expect, it } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { LastingChecker } from '../simulation/checkers/lasting.js'
import { abroad, allInOne, ready, set, storeOf, visit } from './apart.js'
import { Story } from './story.js'

/** Ann, Ben and Cy found the room apart, in this order. Cy writes a note, and Dee joins Cy. */
async function threeRooms(seed: string) {
  const story = new Story(seed, abroad)
  const { ether, registrar } = story.sim
  const checker = new LastingChecker(story.sim)
  for (const [one = '', other = ''] of ['ab', 'ac', 'ad', 'bc', 'bd']) ether.estrange(one, other)
  const founders: SimTab[] = []
  for (const name of ['ann', 'ben', 'cy']) {
    registrar?.forget()
    const tab = await ready(story, visit(story))
    await set(story, tab, name, 'founder')
    await story.pass(2_000)
    founders.push(tab)
  }
  const [ann, ben, cy] = founders as [SimTab, SimTab, SimTab]
  await story.settle(checker.follow(cy.page, ['note'], 'of cy', cy.page.room.store.set('note', 'of cy')))
  const dee = await ready(story, visit(story))
  await story.pass(3_000)
  const meet = async (...tabs: SimTab[]): Promise<void> => {
    for (const one of tabs) for (const other of tabs) ether.reconcile(one.browser.id, other.browser.id)
    await allInOne(story, tabs)
    await story.pass(3_000)
  }
  /** What the checker says of Ann's room. */
  const verdict = (): string | undefined => {
    checker.check(story.hostOf(ann).host.machine, [])
    return story.sim.world.violation?.message
  }
  return { story, checker, ann, ben, cy, dee, meet, verdict }
}

/** Cy takes the note to Ben's room, where Ben deletes it. Dee is away, and still has it. */
async function deletedByBen(seed: string) {
  const rooms = await threeRooms(seed)
  const { story, checker, ben, cy, dee, meet } = rooms
  dee.close()
  await story.pass(2_000)
  await meet(ben, cy)
  expect(await storeOf(story, ben)).toHaveProperty('note')
  await story.settle(checker.follow(ben.page, ['note'], null, ben.page.room.store.delete('note')))
  const logOut = async (tab: SimTab): Promise<void> => {
    tab.close()
    await story.pass(2_000)
    tab.browser.forgetRoom()
    checker.forgotten.review()
  }
  return { ...rooms, logOut }
}

describe('[N4] the deletion of a key that the room lacks', () => {
  it('outlasts the last log of its history, and is no lost write', async () => {
    const { story, ann, ben, cy, dee, meet, logOut, verdict } = await deletedByBen('carried')
    await meet(ann, ben, cy)
    await logOut(ben)
    await logOut(cy)
    const late = visit(story, {}, dee)
    await meet(ann, late)
    expect(await storeOf(story, late)).toEqual({ ann: 'founder', ben: 'founder', cy: 'founder' })
    expect([late.page.room.unmerged.current, verdict()]).toEqual([[], undefined])
  })

  it('excuses no missing write if it was forgotten before a merge', async () => {
    const { ben, cy, logOut, verdict } = await deletedByBen('not carried')
    await logOut(ben)
    await logOut(cy)
    // Dee stays away, so Ann's room lacks a write that a disk still has.
    expect(verdict()).toContain('note = of cy is neither stored')
  })

  it('is no lost write if it comes from the uncommitted end of a log', async () => {
    const { story, checker, ann, cy, dee, meet, verdict } = await threeRooms('uncommitted')
    story.sim.ether.estrange('c', 'd')
    dee.crash()
    story.watch(checker.follow(cy.page, ['note'], null, cy.page.room.store.delete('note')))
    await story.pass(100)
    cy.crash()
    const back = visit(story, {}, cy)
    await meet(ann, back)
    const late = visit(story, {}, dee)
    await meet(ann, back, late)
    expect(await storeOf(story, late)).toEqual({ ann: 'founder', cy: 'founder' })
    expect([late.page.room.unmerged.current, verdict()]).toEqual([[], undefined])
  })
})
