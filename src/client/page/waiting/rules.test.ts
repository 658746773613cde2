import { describe, expect, it } from 'vitest'
import { type WitnessFacts, witnessRules } from './rules.js'

const now = 100_000

/** An active page of a pair, which is ready and reaches signaling. */
const sound: WitnessFacts = {
  ...{ now, state: 'sure', pausedFor: 500, changedAt: 0, lostAt: Infinity, retryAt: 0, pingAt: now + 1, group: null },
  ...{ doubtsLineUntil: 0, unheardAt: Infinity },
  ...{ isAnswered: true, isReady: true, hasRead: true, isActive: true, hasRoom: true },
  ...{ hasCompany: true, hasVoters: true, needsOthers: true, hasStake: true },
  ...{ knowsKeeper: false, isSilent: false, isUnsure: false, isVisit: false, isAsking: false, isOffline: false },
  ...{ hearsMajority: false, followsUnseenTab: false, followsSoleVoter: false, hasForked: false },
  ...{ wantsDraft: false, mayFound: false, keepsLease: false, lacksBox: false, hasWrites: false },
}
const alone = { hasCompany: false, hasVoters: false, needsOthers: false }
const lost = { isReady: false, lostAt: now - 500, hasCompany: false, hasVoters: false }
const silent = { isAnswered: false, isSilent: true }
const cutOff = { ...lost, ...silent, state: 'cut-off' } as const
const slow = { hearsMajority: true, hasCompany: true, hasVoters: true }

/** The story, its facts beyond `sound`, and the rule that fires with its step. */
const table: [string, Partial<WitnessFacts>, string][] = [
  ['nothing is wrong', {}, 'none'],
  ['a keeper appears', { ...cutOff, knowsKeeper: true }, 'keeper: be-sure'],
  ['a kept room has no majority', { ...lost, knowsKeeper: true }, 'keeper: wait'],
  ['the page has stood still', { pausedFor: 3_001 }, 'may-have-slept: ask-host'],
  ['a new tab follows one that signaling does not show', { followsUnseenTab: true }, 'tab-may-be-cut-off: visit'],

  ['a lone page is due to ping', { ...alone, pingAt: now }, 'votes-alone: ping'],
  ['a lone page is hidden', { ...alone, pingAt: now, isActive: false }, 'at-rest: wait'],
  ['a lone page has nothing at stake', { ...alone, pingAt: now, hasStake: false }, 'none'],
  ['a lone page has a socket, and no network', { ...alone, pingAt: now, isOffline: true }, 'may-be-cut-off: probe'],
  ['a lone page has lost signaling', { ...alone, ...silent }, 'no-server: cut-off'],

  ['the majority has just gone', { ...lost, lostAt: now, pingAt: now }, 'may-be-cut-off: probe'],
  ['the majority is gone', lost, 'majority-gone: fork'],
  ['a fork was just refused', { ...lost, retryAt: now + 1 }, 'none'],
  ['the server may lack peers', { ...lost, isUnsure: true }, 'at-start: wait'],
  ['her own line has just returned', { ...lost, changedAt: now - 2_999 }, 'others-may-be-back: wait'],
  ['the only voter is silent', { ...lost, followsSoleVoter: true, lostAt: now - 4_999 }, 'voter-may-be-back: wait'],
  ['the voters hear each other', { ...lost, ...slow }, 'slow-line: wait'],
  ['they do so without signaling', { ...lost, ...slow, ...silent }, 'at-rest: wait'],
  ['they have just fallen silent too', { ...lost, unheardAt: now }, 'none'],
  ['they have elected no leader for 15 s', { ...lost, ...slow, lostAt: now - 15_000 }, 'majority-gone: fork'],

  ['a pair has lost signaling', silent, 'only-server-gone: ask-group'],
  ['that pair then loses its majority', { ...lost, ...silent, group: 'answered' }, 'at-rest: wait'],
  ['it has had none for 15 s', { ...lost, ...silent, group: 'answered', lostAt: now - 15_000 }, 'no-server: cut-off'],
  ['a page loses both at once', { ...lost, ...silent, group: 'asked' }, 'no-server: cut-off'],

  ['no call waits', cutOff, 'is-cut-off: wait'],
  ['a write waits', { ...cutOff, wantsDraft: true }, 'draft: fork'],
  ["a holder's write waits", { ...cutOff, wantsDraft: true, keepsLease: true }, 'is-cut-off: wait'],
  ['a write waits, and the old link is back', { ...cutOff, ...slow, wantsDraft: true }, 'is-cut-off: wait'],
  ['a sole voter writes', { ...cutOff, ...alone, isReady: true, wantsDraft: true }, 'is-cut-off: wait'],
  ['the room is new', { ...cutOff, wantsDraft: true, hasRoom: false, mayFound: true }, 'new-draft: found'],
  [
    'a dial is silent',
    { ...cutOff, isAsking: true, pingAt: now, doubtsLineUntil: now - 9_999 },
    'line-may-be-back: probe',
  ],
  [
    'the box has answered 10 s ago, so the line is slow',
    { ...cutOff, isAsking: true, pingAt: now, doubtsLineUntil: now - 10_000 },
    'is-cut-off: wait',
  ],

  ['the box fails, and no write waits', { ...alone, isReady: false, isVisit: true, lacksBox: true }, 'at-start: wait'],
  ['a write waits for that box', { ...alone, isReady: false, lacksBox: true, hasWrites: true }, 'no-box: cut-off'],
  ['it still fails in the draft', { ...alone, state: 'cut-off', lacksBox: true }, 'is-cut-off: wait'],

  ['the group is back first', { ...silent, state: 'cut-off' }, 'group-is-back: be-sure'],
  ['only a learner is back', { ...silent, state: 'cut-off', hasVoters: false }, 'is-cut-off: wait'],
  ['signaling is back', { ...lost, state: 'cut-off' }, 'server-is-back: visit'],
  ['it goes again', { ...lost, ...silent, state: 'returning' }, 'no-server-again: cut-off'],
  ['the room is ready before the read', { state: 'returning', hasRead: false }, 'none'],
  ['the visit is over', { state: 'returning' }, 'has-returned: be-sure'],
]

describe('[X9][X10] witnessRules', () => {
  it.each(table)('%s', (_, facts, expected) => {
    const unheardAt = facts.unheardAt ?? facts.lostAt ?? sound.unheardAt
    const rule = witnessRules.find(({ when }) => when({ ...sound, unheardAt, ...facts }))
    expect(rule ? `${rule.name}: ${rule.step}` : 'none').toBe(expected)
  })

  it('has a row for each rule', () => {
    expect(table.map((row) => row[2])).toEqual(
      expect.arrayContaining(witnessRules.map(({ name, step }) => `${name}: ${step}`)),
    )
  })
})
