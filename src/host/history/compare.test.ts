import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { Branch } from '../../machine/command.js'
import type { EntryId } from '../../raft/entry.js'
import type { Lineage } from '../../storage/storage.js'
import {
  compareHistories,
  type History,
  type HistoryClaim,
  isSettled,
  type LogTerms,
  partsAt,
  yieldsTo,
} from './compare.js'
import { raisedTerm } from './raised-base.js'

const founding = (roomId: string): Lineage => ({ roomId, epoch: 0, forkId: '' })
/** A fork that left the founding after entry 9 of term 3. */
const fork = (forkId: string, members = 1, epoch = 1): Lineage => ({
  roomId: 'room',
  epoch,
  forkId,
  foundation: { term: 6, index: 10, previousTerm: 3, members },
})
const none: EntryId = { term: 0, index: 0 }
const at = (index: number, term = 3): EntryId => ({ term, index })
/** The forks that led to this history. All of them share their past up to `since`. */
const branchesOf = ({ epoch, forkId, foundation }: Lineage, since: EntryId): Branch[] =>
  Array.from({ length: epoch }, (_, i) => ({
    forkId: i + 1 === epoch ? forkId : `before ${i + 1}`,
    members: foundation?.members ?? 1,
    lastCommand: since,
  }))
const claim = (lastCommand: EntryId, others: Partial<HistoryClaim> = {}): HistoryClaim => ({
  hasQuorum: true,
  foundedAt: 100,
  lastCommand,
  branches: [],
  ...others,
})
/**
 * A fork has the commands up to entry 9 from the history that it left, or as many as it has at all.
 */
const history = (lineage: Lineage, lastCommand: EntryId, others: Partial<HistoryClaim> = {}): History => ({
  lineage,
  claim: claim(lastCommand, { branches: branchesOf(lineage, lastCommand.index > 9 ? at(9) : lastCommand), ...others }),
})
const lost = { hasQuorum: false }

/** Asks both histories. At most one of them yields. */
function winner(a: History, b: History): 'a' | 'b' | 'neither' {
  const [aYields, bYields] = [yieldsTo(a, b), yieldsTo(b, a)]
  expect(aYields && bYields).toBe(false)
  return aYields ? 'b' : bYields ? 'a' : 'neither'
}

describe('[N2] between two foundings', () => {
  it.each<[string, History, History, string]>([
    ['the older one goes on', history(founding('x'), at(5)), history(founding('a'), at(5), { foundedAt: 101 }), 'a'],
    [
      'the older one goes on if neither has agreed on anything',
      history(founding('x'), none),
      history(founding('a'), none, { foundedAt: 101 }),
      'a',
    ],
    [
      'the lower id goes on if both were founded in the same second',
      history(founding('x'), at(5)),
      history(founding('a'), at(5)),
      'b',
    ],
    [
      'one that has agreed on nothing yields, even the older one',
      history(founding('x'), none),
      history(founding('a'), at(3), { foundedAt: 200 }),
      'b',
    ],
    [
      'a younger one without a quorum yields',
      history(founding('x'), at(5), lost),
      history(founding('a'), at(5), { foundedAt: 50 }),
      'b',
    ],
    [
      'an older one without a quorum waits, since missing peers may have agreed on what is in its log',
      history(founding('x'), at(5), lost),
      history(founding('a'), at(5), { foundedAt: 200 }),
      'neither',
    ],
    [
      'one without a quorum and without commands yields at any age, since its history may have ended unseen',
      history(founding('x'), none, lost),
      history(founding('a'), none, { foundedAt: 200 }),
      'b',
    ],
    [
      'both wait while neither has a quorum',
      history(founding('x'), at(5), lost),
      history(founding('a'), at(5), lost),
      'neither',
    ],
  ])('%s', (_title, a, b, expected) => {
    expect(winner(a, b)).toBe(expected)
  })
})

describe('[N3] between a history and a fork that left it', () => {
  const room = founding('room')
  it.each<[string, History, History, string]>([
    [
      'the original with its quorum goes on if both have agreed on something since',
      history(room, at(12)),
      history(fork('f'), at(14, 6)),
      'a',
    ],
    ['a fork that has agreed on nothing yields', history(room, at(12)), history(fork('f'), at(8)), 'a'],
    ['the original yields if it has agreed on nothing since', history(room, at(9)), history(fork('f'), at(14, 6)), 'b'],
    [
      'the original goes on if it agreed on something before the fork that the fork lacks',
      history(room, at(8, 4)),
      history(fork('f'), at(14, 6)),
      'a',
    ],
    [
      'the original with its quorum goes on if neither has agreed on anything since',
      history(room, at(9)),
      history(fork('f'), at(9)),
      'a',
    ],
    ['an original without a quorum yields', history(room, at(12), lost), history(fork('f'), at(9)), 'b'],
    ['a fork without a quorum yields', history(room, at(9)), history(fork('f'), at(14, 6), lost), 'a'],
    ['a fork of a fork is treated like a fork', history(room, at(12)), history(fork('g', 3, 2), at(14, 6)), 'a'],
  ])('%s', (_title, a, b, expected) => {
    expect(winner(a, b)).toBe(expected)
  })
})

describe('[N3] between two forks', () => {
  it.each<[string, History, History, string]>([
    ['the one with more members goes on', history(fork('f', 2), at(14, 6)), history(fork('a', 1), at(14, 6)), 'a'],
    [
      'the lower id goes on if both have as many members',
      history(fork('f', 2), at(14, 6)),
      history(fork('a', 2), at(14, 6)),
      'b',
    ],
    [
      'one that has agreed on nothing yields, however many members it has',
      history(fork('f', 4), at(9)),
      history(fork('a', 1), at(14, 6)),
      'b',
    ],
  ])('%s', (_title, a, b, expected) => {
    expect(winner(a, b)).toBe(expected)
  })
})

/** A history, and what it has agreed on, entry by entry. */
interface Grown {
  readonly lineage: Lineage
  readonly branches: readonly Branch[]
  readonly commands: readonly EntryId[]
}

const steps = fc.array(
  fc.record({ kind: fc.constantFrom('act', 'fork', 'found'), of: fc.nat(20), after: fc.nat(5), members: fc.nat(3) }),
  { maxLength: 24 },
)

/**
 * Several foundings that agree on commands, and forks that leave them at any place of their logs.
 */
function grow(plan: readonly { kind: string; of: number; after: number; members: number }[]): History[] {
  const all: Grown[] = [{ lineage: founding('room'), branches: [], commands: [] }]
  for (const [i, { kind, of, after, members }] of plan.entries()) {
    const at = of % all.length
    const { lineage, branches, commands } = all[at] ?? (all[0] as Grown)
    if (kind === 'found') all.push({ lineage: founding(`room ${i % 3} ${i}`), branches: [], commands: [] })
    else if (kind === 'act') {
      const index = (commands.at(-1)?.index ?? 0) + 1
      all[at] = { lineage, branches, commands: [...commands, { term: lineage.epoch + 1, index }] }
    } else {
      const kept = commands.slice(0, Math.max(branches.at(-1)?.lastCommand.index ?? 0, commands.length - after))
      const forkId = `fork ${(i * 7) % 24}`
      const branch = { forkId, members: members + 1, lastCommand: kept.at(-1) ?? none }
      const { roomId, epoch } = lineage
      all.push({ lineage: { roomId, epoch: epoch + 1, forkId }, branches: [...branches, branch], commands: kept })
    }
  }
  return all.map(({ lineage, branches, commands }) => {
    const foundedAt = lineage.roomId === 'room' ? 100 : 100 + (lineage.roomId.charCodeAt(5) % 2)
    return { lineage, claim: claim(commands.at(-1) ?? none, { branches, foundedAt }) }
  })
}

describe('[N2] [N3] between any number of histories', () => {
  it('what was agreed before they parted decides where three would yield to each other in a circle', () => {
    const branch = (forkId: string, members: number, index: number) => ({
      branches: [{ forkId, members, lastCommand: at(index) }],
    })
    const left = history(founding('room'), at(9))
    const early = history(fork('f', 2), at(14, 6), branch('f', 2, 5))
    const late = history(fork('g', 1), at(14, 6), branch('g', 1, 9))
    // `left` has agreed on nothing since `late` left it, but on something since `early` did. Of the
    // forks `early` has more members.
    expect([winner(left, late), winner(left, early), winner(early, late)]).toEqual(['b', 'a', 'b'])
  })

  it('there is one total order, so it does not matter which ones meet first', async () => {
    await fc.assert(
      fc.property(steps, (plan) => {
        const all = grow(plan)
        for (const a of all)
          for (const b of all) {
            const order = Math.sign(compareHistories(a, b))
            expect(order === 0).toBe(a === b)
            expect(Math.sign(compareHistories(b, a))).toBe(order === 0 ? 0 : -order)
            for (const c of all)
              if (order > 0 && compareHistories(b, c) > 0) expect(compareHistories(a, c)).toBeGreaterThan(0)
          }
      }),
      { numRuns: 300 },
    )
  })

  it('a history that contains only a part of another one never goes on, so no command is lost', async () => {
    await fc.assert(
      fc.property(steps, fc.nat(20), fc.nat(3), (plan, of, more) => {
        const all = grow(plan)
        const part = all[of % all.length] as History
        // Another fork of the same history, with everything that it has, and more.
        const { term, index } = part.claim.lastCommand
        const branches = [...part.claim.branches, { forkId: 'new', members: 1, lastCommand: part.claim.lastCommand }]
        const lastCommand = { term: term + 1, index: index + 1 + more }
        const { roomId, epoch } = part.lineage
        const whole = {
          lineage: { roomId, epoch: epoch + 1, forkId: 'new' },
          claim: { ...part.claim, branches, lastCommand },
        }
        expect(winner(part, whole)).toBe('b')
      }),
    )
  })

  it('agreeing on more never lowers a history\u2019s place', async () => {
    await fc.assert(
      fc.property(steps, fc.nat(20), fc.nat(20), (plan, i, j) => {
        const all = grow(plan)
        const [one, other] = [all[i % all.length] as History, all[j % all.length] as History]
        if (one === other) return
        const { term, index } = one.claim.lastCommand
        const grown = { ...one, claim: { ...one.claim, lastCommand: { term: term + 1, index: index + 1 } } }
        if (compareHistories(one, other) > 0) expect(compareHistories(grown, other)).toBeGreaterThan(0)
        // An entry that ends a history ends it unconditionally only if that decision cannot change.
        if (yieldsTo(one, other) && isSettled(one, other)) expect(yieldsTo(grown, other)).toBe(true)
      }),
    )
  })

  it('a decision is settled unless further commands could change it', () => {
    const left = history(founding('room'), at(9))
    expect(isSettled(left, history(fork('f'), at(14, 6)))).toBe(false)
    expect(isSettled(history(fork('f'), at(14, 6)), history(founding('room'), at(12)))).toBe(true)
    const elder = history(founding('x'), none)
    expect(isSettled(elder, history(founding('a'), at(3), { foundedAt: 200 }))).toBe(false)
  })
})

describe('[N3] the index at which two histories part', () => {
  const logOf = (terms: readonly (number | null)[]): LogTerms => ({
    lastIndex: terms.length,
    entryTerm: (index) => terms[index - 1] ?? null,
  })
  const terms = [1, 1, 2, 3, 3, 4, 4, 4, 4, 4, 4]
  const log = logOf(terms)
  /** A fork that left the history before it after the entry `base`, its last command. */
  const forked = (base: EntryId, ...names: string[]): History => ({
    lineage: {
      ...{ roomId: 'room', epoch: names.length, forkId: names.at(-1) ?? '' },
      foundation: { term: 9, index: base.index + 1, previousTerm: base.term, members: 1 },
    },
    claim: claim(at(20, 9), { branches: names.map((forkId) => ({ forkId, members: 1, lastCommand: base })) }),
  })
  const room = history(founding('room'), at(11, 4))

  it.each<[string, History, History, number]>([
    ['two foundings share nothing', history(founding('x'), at(5)), history(founding('y'), at(5)), 1],
    ['a fork that ends loses what came after it began', forked(at(9, 4), 'f'), room, 10],
    ['a fork that began with an empty log loses everything', forked(none, 'f'), room, 1],
    ['the original loses what its fork does not have', room, forked(at(5, 3), 'f'), 6],
    ['the original loses what came after the last leader that both know', room, forked(at(7, 3), 'f'), 6],
    [
      'the original loses everything if it has nothing of the leader whose log the fork began with',
      room,
      forked(at(7, 5), 'f'),
      1,
    ],
    ['the original loses what a fork of its fork does not have', room, forked(at(5, 3), 'f', 'g'), 6],
    ['a fork of a fork loses what came after the first fork', forked(at(5, 3), 'f', 'g'), room, 6],
    [
      'a fork that ends for its own fork loses what came after that one began',
      forked(at(9, 4), 'f'),
      forked(at(9, 4), 'f', 'g'),
      10,
    ],
    ['two forks of one log lose what came after they began', forked(at(5, 3), 'f'), forked(at(5, 3), 'g'), 6],
    [
      'of two forks the one with the longer past loses what the other one lacks',
      forked(at(9, 4), 'f'),
      forked(at(5, 3), 'g'),
      6,
    ],
    ['two forks share more if one leader wrote what both began with', forked(at(6, 4), 'f'), forked(at(9, 4), 'g'), 7],
    [
      'nothing is known to be shared if the other fork began with entries of a later leader',
      forked(at(5, 3), 'f'),
      forked(at(9, 4), 'g'),
      1,
    ],
    ['a fork of another fork shares nothing that is known', forked(at(5, 3), 'f'), forked(at(11, 4), 'g', 'h'), 1],
  ])('%s', (_title, mine, other, expected) => {
    expect(partsAt(mine, other, log)).toBe(expected)
  })

  it('is the one that the claim names, even if its peer has changed to another fork since', () => {
    const { claim } = forked(at(5, 3), 'f')
    expect(partsAt(room, { lineage: forked(at(9, 4), 'f', 'g').lineage, claim }, log)).toBe(6)
  })

  it('[X3] lies before the gap of a fork that has raised its index', () => {
    const plain = forked(at(6, 4), 'f')
    const foundation = { term: 9, index: 30, previousTerm: raisedTerm(at(6, 4)) as number, members: 1 }
    const raised = { ...plain, lineage: { ...plain.lineage, foundation } }
    const longer = forked(at(9, 4), 'g')
    expect([partsAt(room, raised, log), partsAt(raised, room, log)]).toEqual([7, 7])
    expect([partsAt(longer, raised, log), partsAt(raised, longer, log)]).toEqual([7, 7])
    expect([raisedTerm(at(1, 2 ** 20)), raisedTerm(at(2 ** 32, 1))]).toEqual([null, null])
  })

  it('is 1 if the shared part of the log is compacted', () => {
    expect(partsAt(room, forked(at(5, 3), 'f'), logOf(terms.map(() => null)))).toBe(1)
  })

  it('lies after the end of a log that ends before the fork began', () => {
    expect(partsAt(room, forked(at(11, 4), 'f'), logOf(terms.slice(0, 8)))).toBe(9)
  })

  interface Logged {
    readonly term: number
    readonly id: number
    /** A client may have been told. */
    readonly agreed: boolean
  }
  interface Tree {
    readonly history: History
    readonly log: readonly Logged[]
    readonly term: number
  }

  const growth = fc.array(
    fc.record({ at: fc.nat(9), do: fc.constantFrom('act', 'act', 'elect', 'fork'), keep: fc.nat(4), tail: fc.nat(2) }),
    { maxLength: 24 },
  )

  /**
   * Histories with their logs. A fork may begin with entries that a leader of the original never
   * got agreed on.
   */
  function growLogs(plan: typeof growth extends fc.Arbitrary<infer T> ? T : never): Tree[] {
    const all: Tree[] = [{ history: history(founding('room'), none), log: [], term: 1 }]
    let id = 0
    for (const { at: of, do: what, keep, tail } of plan) {
      const i = of % all.length
      const { history, log, term } = all[i] as Tree
      const entry = (term: number, agreed: boolean): Logged => ({ term, id: id++, agreed })
      if (what === 'act') all[i] = { history, term, log: [...log, entry(term, true)] }
      else if (what === 'elect') all[i] = { history, log, term: term + 1 }
      else {
        const from = history.lineage.foundation?.index ?? 0
        const base = [
          ...log.slice(0, Math.max(from, log.length - keep)),
          ...Array.from({ length: tail }, () => entry(term + 1, false)),
        ]
        // A later leader decides what follows at these indexes.
        all[i] = { history, log, term: term + 2 }
        const { roomId, epoch } = history.lineage
        const previousTerm = base.at(-1)?.term ?? 0
        const foundation = { term: term + 2, index: base.length + 1, previousTerm, members: 1 }
        const forkId = `fork ${all.length}`
        const branch = { forkId, members: 1, lastCommand: { term: previousTerm, index: base.length } }
        const lineage = { roomId, epoch: epoch + 1, forkId, foundation }
        const branches = [...history.claim.branches, branch]
        const begun = { lineage, claim: claim(none, { branches }) }
        all.push({ history: begun, log: [...base, entry(term + 2, false)], term: term + 2 })
      }
    }
    return all
  }

  it('everything agreed on before it is in both histories, whichever left the other', async () => {
    let shared = 0
    await fc.assert(
      fc.property(growth, fc.nat(3), (plan, behind) => {
        const all = growLogs(plan)
        for (const mine of all)
          for (const other of all) {
            if (mine === other) continue
            const own = mine.log.slice(0, Math.max(0, mine.log.length - behind))
            const parts = partsAt(mine.history, other.history, logOf(own.map(({ term }) => term)))
            const before = own.slice(0, parts - 1)
            shared += before.length
            for (const [i, { id, agreed }] of before.entries()) if (agreed) expect(other.log[i]?.id).toBe(id)
          }
      }),
      { numRuns: 300 },
    )
    expect(shared).toBeGreaterThan(0)
  })
})
