/**
 * Every rule of the protocol has a test whose title begins with its id, and a planted bug that does the obvious thing instead.
 * Whether each planted bug still fits the sources is for `npm run mutations` to say: a reworded line fails no test.
 */
import { describe, expect, it } from 'vitest'
import { plantedBugs } from '../simulation/planted.js'
import { mutants } from './mutants.js'
import { roomMutants } from './room-mutants.js'
import { titledFiles } from './titles.js'

/** The rules of what is built. */
const rules = [
  ...['F1', 'F2', 'F3', 'F4', 'F5', 'L1', 'L2', 'L3', 'L4', 'C1', 'C2', 'C3'],
  ...['S1', 'S2', 'S3', 'S4', 'S5', 'S6', 'S8', 'S9', 'S10', 'T1', 'T2'],
  ...['M1', 'M2', 'M3', 'M4', 'M5', 'M6', 'N1', 'N2', 'N3', 'N7', 'N8', 'R1', 'R3'],
  ...['K2', 'K3', 'K4', 'K5', 'K6', 'K8', 'K9'],
]

describe('every rule of the protocol', () => {
  it('has a test that says so in its title', () => {
    const titled = titledFiles()
    expect(rules.filter((rule) => !titled.has(rule))).toEqual([])
  })

  it('has a planted bug that does the obvious', () => {
    const planted = new Set([
      ...[...mutants, ...roomMutants].flatMap(({ cites }) => cites),
      ...plantedBugs.flatMap(({ rule }) => rule.split(' ')),
    ])
    expect(rules.filter((rule) => !planted.has(rule))).toEqual([])
  })
})
