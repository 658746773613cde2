import { describe, expect, it } from 'vitest'
import { runDay } from './day.js'
import { Judge, type Witness } from './judge.js'
import type { Saving } from './saving.js'
import type { Kind, Screen, Work } from './work.js'

/** A judge that is given forged screens. */
function court(drafts = false) {
  let now = 0
  const judge = new Judge({ now: () => now, tell: () => {}, drafts })
  const open = (browser: string): Witness => {
    now += 1
    return judge.opened(browser, browser)
  }
  /** The page shows this for ten seconds. */
  const show = (page: Witness, saving: Saving, screen: Screen): void => {
    for (const _ of [1, 2]) {
      judge.look(page, true, saving, screen)
      now += 10_000
    }
  }
  const call = (page: Witness, kind: Kind, key: string, number = 0, couldKnow = true): Work => {
    const work = { id: `${page.name}${judge.works.length}`, kind, browser: page.browser, begunAt: ++now, key, number }
    judge.works.push(work)
    judge.done(page, work, couldKnow)
    return work
  }
  const rules = (): string[] => judge.verdicts.map(({ rule }) => rule)
  return { judge, open, show, call, rules, ann: open('Ann') }
}

function storeOf(...works: Work[]): Screen {
  return { store: new Map(works.map(({ key, id }) => [key, { value: id }])) }
}

function listOf({ key, id }: Work): Screen {
  return { unmerged: [{ kind: 'key', key, value: id, reason: 'changed' }] }
}

describe('[X7] the judge', () => {
  it.each([
    ['saved', ['undone', 'listed', 'missing', 'won-again']],
    ['saving', []],
  ] as const)('holds a seat that was shown as %s against later pages', (saving, expected) => {
    const { open, show, call, rules, ann } = court()
    const seat = call(ann, 'seat', 'seat/1', 1)
    show(ann, saving, storeOf(seat))
    show(ann, 'saving', storeOf())
    show(ann, 'saving', listOf(seat))
    const bea = open('Bea')
    show(bea, 'saved', storeOf())
    call(bea, 'seat', 'seat/1', 1)
    expect(rules()).toEqual(expected)
  })

  it('lets a page that is cut off win a saved ticket, unless that win is saved too', () => {
    const { judge, open, show, call, rules, ann } = court()
    call(ann, 'ticket', '', 7)
    show(ann, 'saved', storeOf())
    const bea = open('Bea')
    call(bea, 'ticket', '', 7, false)
    expect([rules(), judge.doubleWins]).toEqual([[], { saved: 1, unsaved: 0 }])
    show(bea, 'saved', storeOf())
    expect(rules()).toEqual(['won-again'])
  })

  it('lets a later value replace a saved one, and no earlier value', () => {
    const { open, show, call, rules, ann } = court()
    const [first, second, third] = [1, 2, 3].map(() => call(ann, 'shared', 'title')) as [Work, Work, Work]
    show(ann, 'saved', storeOf(second))
    show(open('Bea'), 'saved', storeOf(third))
    expect(rules()).toEqual([])
    show(open('Cat'), 'saved', storeOf(first))
    expect(rules()).toEqual(['missing'])
  })

  it.each([
    [true, []],
    [false, ['listed']],
  ])('excuses a listed seat only if the box has failed at the merge (%s)', (doesBoxFail, expected) => {
    const { judge, show, call, rules, ann } = court()
    const seat = call(ann, 'seat', 'seat/1', 1)
    show(ann, 'saved', storeOf(seat))
    judge.merged(ann, doesBoxFail)
    show(ann, 'saving', listOf(seat))
    expect(rules()).toEqual(expected)
  })

  it.each([
    [true, []],
    [false, ['lost-local']],
  ])('[X10] lets her later title stand for a local one, if a merge has listed that (%s)', (isListed, expected) => {
    const { open, show, call, rules, ann } = court(true)
    const his = call(open('Ben'), 'shared', 'title')
    show(ann, 'local', storeOf(call(ann, 'shared', 'title')))
    const later = call(ann, 'shared', 'title')
    show(open('Ann'), 'saved', { ...storeOf(his), ...(isListed && listOf(later)) })
    expect(rules()).toEqual(expected)
  })

  it.each([
    [true, ['lost-local', 'own-key-listed']],
    [false, []],
  ])('[X10] holds `local` and own keys against a browser only with drafts (%s)', (drafts, expected) => {
    const { open, show, call, rules, ann } = court(drafts)
    const own = call(ann, 'own', 'own/Ann')
    show(ann, 'local', storeOf(own))
    const next = open('Ann')
    show(next, 'local', storeOf())
    show(next, 'local', listOf(own))
    expect(rules()).toEqual(expected)
  })

  it('convicts a day in which pages always say "Saved", tells why, and repeats it', async () => {
    const play = () => runDay(2, { savingOf: () => 'saved' })
    const day = await play()
    expect(day.failure).toMatch(/says "Saved" for (\w+) .*FAILED .*\1 .*replay: npm run soak -- --days --seed 2$/s)
    expect(await play()).toEqual(day)
  })
})
