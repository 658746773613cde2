/**
 * Every rule in protocol.md has a test whose title begins with its id, and a planted bug that breaks it.
 * Whether each planted bug still fits the sources, and is caught, is for `npm run mutations` to say: a reworded line fails no test.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { root } from '../../scripts/tree.js'
import { onlyInAllFiles } from '../parts.js'
import { plantedBugs } from '../simulation/planted.js'
import { isHarmful } from './harm.js'
import { lists } from './lists.js'
import { titledFiles } from './titles.js'

/** The rules that no bug can break, each with the reason. */
const withoutCode: Readonly<Record<string, string>> = {
  K10: 'It says that stored data is not encrypted. The code that keeps rooms apart belongs to K5.',
  K11: 'It says that no code hides data from a member, so there is no guard to take out.',
  K14: "It says that no code checks a member's rights or claims, so there is no guard to take out.",
}

const protocol = readFileSync(join(root, 'src/protocol.md'), 'utf8')
const rules: string[] = protocol.match(/(?<=^### )[A-Z]+\d+\b/gm) ?? []
const withCode = rules.filter((rule) => !(rule in withoutCode))
const planted = new Set([
  ...Object.values(lists).flatMap((list) => list.flatMap(({ cites }) => cites)),
  ...plantedBugs.flatMap(({ rule }) => rule.split(' ')),
])

describe('every rule of the protocol that has code', () => {
  it('has a test that says so in its title', () => {
    const titled = titledFiles()
    expect(withCode.filter((rule) => !titled.has(rule))).toEqual([])
  })

  it('has a planted bug', () => {
    expect(withCode.filter((rule) => !planted.has(rule))).toEqual([])
  })
})

it('each rule that is listed as without code is in the protocol, and has no planted bug', () => {
  expect(rules.filter((rule) => rule in withoutCode && !planted.has(rule))).toEqual(Object.keys(withoutCode))
})

it('CI runs each file that has to catch a bug of access or lost data', () => {
  const files = Object.values(lists).flatMap((list) => list.filter(isHarmful).flatMap(({ tests }) => tests.files))
  expect(onlyInAllFiles.filter((file) => files.includes(file))).toEqual([])
})
