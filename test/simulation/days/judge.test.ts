import { describe, expect, it } from 'vitest'
import { runDay } from './day.js'
import { Judge, storedWithin, type Witness } from './judge.js'
import type { Hold } from './leases.js'
import type { Saving } from './saving.js'
import { judgeWait, type Reason } from './waits.js'
import { type Kind, type Screen, type Work, wordOf } from './work.js'

/** A judge that is given forged screens. */
function court() {
  let now = 0
  const judge = new Judge({ now: () => now, tell: () => {} })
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
  const wait = (ms: number): number => (now += ms)
  return { judge, open, show, call, rules, wait, ann: open('Ann') }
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
    seat.hadCompany = true
    show(ann, saving, storeOf(seat))
    show(ann, 'saving', storeOf())
    show(ann, 'saving', listOf(seat))
    const bea = open('Bea')
    show(bea, 'saved', storeOf())
    call(bea, 'seat', 'seat/1', 1)
    expect(rules()).toEqual(expected)
  })

  it.each([
    ['seat', 7],
    ['token', 6],
  ] as const)(
    '[X13] holds the %s of a lone page against later pages, also if it was never shown as saved',
    (kind, next) => {
      const { open, call, rules, ann } = court()
      call(ann, kind, '', 7)
      call(open('Bea'), kind, '', next)
      expect(rules()).toEqual(['won-again'])
    },
  )

  it('lets a group that is cut off win a saved ticket, unless that win is saved too', () => {
    const { judge, open, show, call, rules, ann } = court()
    call(ann, 'ticket', '', 7)
    show(ann, 'saved', storeOf())
    const bea = open('Bea')
    call(bea, 'ticket', '', 7, false)
    expect([rules(), judge.doubleWins]).toEqual([[], { saved: 1, unsaved: 0 }])
    show(bea, 'saved', storeOf())
    expect(rules()).toEqual(['won-again'])
  })

  it.each([
    ['lacks it', () => storeOf(), ['lost-rejected']],
    ['shows it', storeOf, []],
  ] as const)('judges a page that says `saved` after a write has rejected, and %s', (_, screenOf, expected) => {
    const { judge, show, rules, ann } = court()
    const note: Work = { id: 'Ann1', kind: 'note', browser: 'Ann', begunAt: 1, key: 'note/1' }
    judge.works.push(note)
    judge.typed(ann, note)
    judge.rejected(note)
    note.typedAt = undefined
    show(ann, 'saved', screenOf(note))
    expect(rules()).toEqual(expected)
  })

  it('lets a later value replace a saved one, and no earlier value', () => {
    const { open, show, call, rules, ann } = court()
    const [first, second] = [1, 2].map(() => call(ann, 'shared', 'title')) as [Work, Work]
    show(ann, 'saved', storeOf(second))
    const third = call(open('Dot'), 'shared', 'title')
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
    ['Ann', []],
    ['Bea', ['listed']],
  ])('[X7] judges her saved seat on the list of a page of %s that merges before it is ready', (name, expected) => {
    const { judge, open, show, call, rules, ann } = court()
    const seat = call(ann, 'seat', 'seat/1', 1)
    show(ann, 'saved', storeOf(seat))
    const next = open(name)
    judge.merged(next, true)
    show(next, 'saving', listOf(seat))
    expect(rules()).toEqual(expected)
  })

  it.each([
    [true, []],
    [false, ['lost-local']],
  ])('[X10] lets her later title stand for a local one, if a merge has listed that (%s)', (isListed, expected) => {
    const { open, show, call, rules, ann } = court()
    const his = call(open('Ben'), 'shared', 'title')
    show(ann, 'local', storeOf(call(ann, 'shared', 'title')))
    const later = call(ann, 'shared', 'title')
    show(open('Ann'), 'local', { ...storeOf(his), ...(isListed && listOf(later)) })
    expect(rules()).toEqual(expected)
  })

  it('[X10] holds `local` and own keys against a browser', () => {
    const { open, show, call, rules, ann } = court()
    const own = call(ann, 'own', 'own/Ann')
    show(ann, 'local', storeOf(own))
    const next = open('Ann')
    show(next, 'local', storeOf())
    show(next, 'local', listOf(own))
    expect(rules()).toEqual(['lost-local', 'own-key-listed'])
  })

  it.each([
    ['a gap of 6 s', {}, ['lost-in-time']],
    ['a longer gap', { ms: 6_100 }, []],
    ['a gap in a room that is apart', { isWhole: false }, []],
    ['a gap that closely follows another fault', { calmFor: 9_000 }, []],
    ['a gap that another fault overlaps', { overlap: 'fault' }, []],
    ['two gaps at once', { overlap: 'gap' }, []],
    ['a gap that is long over', { after: 27_000 }, []],
  ])('judges a lock or call that is lost after %s', (_, story, expected) => {
    const { ms, isWhole, calmFor, overlap, after } = {
      ms: 6_000,
      isWhole: true,
      calmFor: 10_000,
      overlap: '',
      after: 15_000,
      ...story,
    }
    const { judge, rules, wait } = court()
    judge.leases.disturbed(10_000)
    wait(calmFor)
    judge.leases.gapBegins('Ann goes offline', ms, isWhole)
    if (overlap === 'fault') judge.leases.disturbed(3_000)
    if (overlap === 'gap') judge.leases.gapBegins('Bea goes offline', 500, true)
    wait(after)
    expect([judge.leases.rejected('Bea: hold rejects'), rules()]).toEqual([expected.length > 0, expected])
  })

  it.each([
    ['was never away', {}, ['held-twice']],
    ['went away after its grant was saved', { away: 'after' }, ['held-twice']],
    ['went away before its grant was saved', { away: 'before' }, []],
    ['is not shown by the server', { away: 'after', isExcused: true }, []],
    ['has another lock', { lock: 'till' }, []],
  ])('judges two pages that read `held`, if the first one %s', (_, story, expected) => {
    const { away, isExcused, lock } = { away: '', isExcused: false, lock: 'desk', ...story }
    const { judge, show, call, rules, wait, ann } = court()
    const first: Hold = { lock, page: 'Ann', browser: 'Ann', grantedAt: wait(1), ...(isExcused && { isExcused }) }
    const write = call(ann, 'fenced', 'desk/1')
    if (away === 'before') first.awayAt = wait(1)
    wait(1)
    show(ann, 'saved', storeOf(write))
    if (away === 'after') first.awayAt = wait(1)
    judge.leases.read([first])
    expect(rules()).toEqual([])
    judge.leases.read([first, { lock: 'desk', page: 'Bea', browser: 'Bea', grantedAt: wait(1) }])
    expect(rules()).toEqual(expected)
  })

  it('convicts a day in which pages always say "Saved", tells why, and repeats it', async () => {
    const play = () => runDay(2, { savingOf: () => 'saved', gaps: false })
    const day = await play()
    expect(day.failure).toMatch(
      /says "Saved" for (\w+) .*FAILED .*\1 .*replay: npm run soak -- --days --no-gaps --seed 2$/s,
    )
    expect(await play()).toEqual(day)
  })
})

describe('[X8] the judge takes `saved` for all that was typed', () => {
  it.each([
    ['is listed', 'changed', ['listed', 'missing']],
    ['is pending', 'pending', ['missing']],
    ['is gone', undefined, ['missing']],
  ] as const)('also for a write that %s', (_, reason, expected) => {
    const { show, call, rules, ann } = court()
    const { key, id } = call(ann, 'shared', 'title')
    const screen = { ...storeOf(), unmerged: reason ? [{ kind: 'key', key, value: id, reason } as const] : [] }
    show(ann, 'local', screen)
    expect(rules()).toEqual([])
    show(ann, 'saved', screen)
    expect(rules()).toEqual(expected)
  })

  it('but not for a dismissed write, or for the value that it has replaced', () => {
    const { judge, show, call, rules, ann } = court()
    call(ann, 'shared', 'title')
    judge.dismissed(listOf(call(ann, 'shared', 'title')))
    show(ann, 'saved', storeOf())
    expect(rules()).toEqual([])
    call(ann, 'shared', 'title')
    show(ann, 'saved', storeOf())
    expect(rules()).toEqual(['missing'])
  })

  it.each([
    ['is open', 'note', 'saving', false, ['missing']],
    ['has ended under `local`', 'note', 'local', true, ['missing']],
    ['has ended under `saving`', 'note', 'saving', true, []],
    ['has ended with a stored move', 'move', 'saving', true, ['missing']],
  ] as const)('in another page of that browser, if the first one %s', (_, kind, saving, hasEnded, expected) => {
    const { judge, open, show, rules, ann } = court()
    const work: Work = { id: 'Ann0', kind, browser: 'Ann', begunAt: 1, key: kind }
    judge.works.push(work)
    judge.typed(ann, work)
    show(ann, saving, {})
    ann.hasEnded = hasEnded
    show(open('Ann'), 'saved', {})
    show(open('Bea'), 'saved', { ...storeOf(), moves: [] })
    expect(rules()).toEqual(expected)
  })

  it.each([
    [true, ['missing']],
    [false, []],
  ])('and so a logout with ifSaved (%s)', (logsOut, expected) => {
    const { judge, open, show, call, rules, wait, ann } = court()
    const screen = listOf(call(ann, 'shared', 'title'))
    show(ann, 'local', screen)
    if (logsOut) judge.loggedOut(ann, screen)
    wait(1)
    show(open('Bea'), 'saved', storeOf())
    expect(rules()).toEqual(expected)
  })
})

describe('[X7] the judge of a merge in an outage', () => {
  /** Ann has saved that work, and her history has ended while the box failed. */
  function afterMerge(kind: Kind, key: string) {
    const all = court()
    const work = all.call(all.ann, kind, key, 7)
    all.show(all.ann, 'saved', storeOf(work))
    all.judge.merged(all.ann, true)
    const verdicts = (): string[] => {
      all.judge.dayEnds()
      return all.rules()
    }
    return { ...all, work, verdicts }
  }

  it.each(['seat', 'shared', 'own'] as const)('convicts a saved %s that is neither shown nor listed', (kind) => {
    const { show, verdicts, ann } = afterMerge(kind, 'key')
    show(ann, 'saved', storeOf())
    expect(verdicts()).toEqual(['vanished'])
  })

  it.each([
    ['lists it later', true, []],
    ['never lists it', false, ['vanished']],
  ])("judges another browser's page that lacks it, if her own browser %s", (_, isListed, expected) => {
    const { open, show, work, verdicts } = afterMerge('seat', 'seat/7')
    show(open('Bea'), 'saved', storeOf())
    if (isListed) show(open('Ann'), 'local', { ...storeOf(), ...listOf(work) })
    expect(verdicts()).toEqual(expected)
  })

  it('lets it be off the screen until the merge has carried it', () => {
    const { show, work, verdicts, ann } = afterMerge('shared', 'title')
    show(ann, 'local', storeOf())
    show(ann, 'saved', storeOf(work))
    expect(verdicts()).toEqual([])
  })

  it('ends the excuse when a later page shows the work as saved', () => {
    const { open, show, work, verdicts } = afterMerge('seat', 'seat/7')
    show(open('Bea'), 'saved', storeOf(work))
    show(open('Ann'), 'local', listOf(work))
    expect(verdicts()).toEqual(['listed'])
  })

  it.each([
    [true, []],
    [false, ['vanished']],
  ])('lets a saved ticket be uncounted only if its counter is listed (%s)', (isListed, expected) => {
    const { judge, open, show, wait, verdicts, ann } = afterMerge('ticket', '')
    if (isListed) show(ann, 'local', { unmerged: [{ kind: 'counter', key: 'tickets', reason: 'conditional' }] })
    judge.counted(open('Bea'), 6, wait(1))
    expect(verdicts()).toEqual(expected)
  })
})

describe('the judge of waits', () => {
  const convicted = ['silent-wait']
  it.each<[string, [Reason, number][], string[]]>([
    ['5 s without a reason', [[null, 5]], []],
    ['6 s without a reason', [[null, 6]], convicted],
    [
      'a minute with a cause',
      [
        [null, 4],
        ['cause', 60],
        [null, 4],
      ],
      [],
    ],
    [
      '6 s after its cause has gone',
      [
        ['cause', 60],
        [null, 6],
      ],
      convicted,
    ],
    ['a minute for a holder that works', [['holder', 60]], []],
    [
      '20 s for a holder that has gone',
      [
        ['holder', 60],
        ['absent holder', 20],
      ],
      [],
    ],
    ['21 s for a holder that has gone', [['absent holder', 21]], convicted],
  ])('judges a call that waits %s', (_, stretches, expected) => {
    const { judge, rules } = court()
    const wait = { text: 'Ann', begunAt: 0, silentFor: 0, desertedFor: 0 }
    for (const [reason, seconds] of stretches) for (let i = 0; i < seconds; i++) judgeWait(judge, wait, reason, 1_000)
    expect(rules()).toEqual(expected)
  })

  it('convicts a day in which pages never give a cause', async () => {
    const { rules, failure } = await runDay(2, { causeOf: () => null, gaps: false })
    expect(rules).toEqual(convicted)
    expect(failure).toMatch(/FAILED silent-wait: .* has waited for 5 s without a reason/)
  })
})

describe('[X10] the judge of comparisons', () => {
  it.each([
    ['replaces', 'hers', []],
    ['replaces', 'his', ['miscompared']],
    ['fails at', 'his', []],
    ['fails at', 'hers', ['miscompared']],
  ])('judges one with the revision of her value that %s %s', (outcome, value, expected) => {
    const { judge, call, rules, ann } = court()
    const work = Object.assign(call(ann, 'swap', 'title'), { expected: 'hers' })
    if (outcome === 'replaces') judge.comparisons.replaced(value, work.id)
    else judge.comparisons.failed(work, value)
    if (outcome === 'replaces') judge.comparisons.replaced('the value before a merge', work.id)
    expect(rules()).toEqual(expected)
  })

  it.each([
    ['an earlier one', []],
    ['a later one', ['miscompared']],
  ])('judges one whose write is first told as a change of %s', (value, expected) => {
    const { judge, call, rules, ann } = court()
    const work = Object.assign(call(ann, 'swap', 'title'), { expected: 'hers' })
    judge.comparisons.replaced('an earlier one', 'hers')
    judge.comparisons.replaced('hers', 'a later one')
    judge.comparisons.replaced(value, work.id)
    expect(rules()).toEqual(expected)
  })
})

describe('[S19] the judge of lasting votes', () => {
  const missed = new Error('phase 1 of the barrier "turn" went on without this arrival')
  const viewAfter = (user?: string) =>
    ({ phase: user ? 2 : 1, last: user ? { phase: 1, seed: 7, values: new Map([[user, 'a vote']]) } : null }) as never

  it.each([
    ['a round that has gone on without it', missed, 'Bea', []],
    ['a round that has counted its user', missed, 'Ann', ['vote-rejected']],
    ['a round that is open', missed, undefined, ['vote-rejected']],
    ['a merge, without a reason', new Error('the room continued in another history'), 'Bea', ['vote-rejected']],
  ])('judges a rejection in %s', (_, error, counted, expected) => {
    const { judge, call, rules, ann } = court()
    const work = Object.assign(call(ann, 'vote', ''), { round: '1 after undefined' })
    judge.votes.rejected(work, 'Ann', error)
    judge.votes.look(ann, viewAfter(counted))
    expect(rules()).toEqual(expected)
  })
})

describe('[X10] the judge of a tab that ends', () => {
  it.each([
    ['lacks', 1_000, ['lost-with-tab']],
    ['lacks', 900, []],
    ['shows', 1_000, []],
    ['lists', 1_000, []],
  ])('judges a next page that %s a write of %i ms before', (what, ms, expected) => {
    const { judge, open, show, rules, wait, ann } = court()
    const work: Work = { id: 'Ann0', kind: 'note', browser: 'Ann', begunAt: 1, key: 'note' }
    judge.works.push(work)
    judge.typed(ann, work)
    judge.ended(ann, wait(ms) - storedWithin)
    show(
      open('Ann'),
      'local',
      what === 'shows' ? storeOf(work) : { ...storeOf(), ...(what === 'lists' && listOf(work)) },
    )
    expect(rules()).toEqual(expected)
  })

  it.each([
    ['carries it', []],
    ['drops it', ['lost-with-tab']],
    ['says saved', ['missing']],
  ])('lets an edit wait for the lock of its ended page, and judges a next page that then %s', (what, expected) => {
    const { judge, open, show, rules, wait, ann } = court()
    const work: Work = { id: 'Ann0', kind: 'edit', browser: 'Ann', begunAt: 1, key: 'minutes' }
    const value = wordOf(work.id)
    const pending: Screen = { ...storeOf(), unmerged: [{ kind: 'key', key: work.key, value, reason: 'pending' }] }
    judge.works.push(work)
    judge.typed(ann, work)
    judge.ended(ann, wait(1_000) - storedWithin)
    const next = open('Ann')
    show(next, 'local', pending)
    expect(rules()).toEqual([])
    if (what === 'says saved') show(next, 'saved', pending)
    else show(next, 'local', what === 'drops it' ? storeOf() : { store: new Map([[work.key, { value }]]) })
    expect(rules()).toEqual(expected)
  })
})

describe('[X8] the judge of a page that stays local', () => {
  it.each([
    [true, ['never-saved']],
    [false, []],
  ])('asks whether she has answered each conflict (%s)', (isFree, expected) => {
    const { judge, rules, wait, ann } = court()
    judge.awaitsSaved(ann, 'local', isFree)
    wait(60_000)
    judge.awaitsSaved(ann, 'local', isFree)
    expect(rules()).toEqual(expected)
  })
})
