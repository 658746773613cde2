/** What can be checked without Spin: the model's references, its README, and the verdict on a search. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { root } from '../../scripts/tree.js'
import { problemOf, readReport } from './report.js'
import { guards, searches } from './searches.js'

const read = (path: string): string => readFileSync(join(root, path), 'utf8')
const namesIn = (text: string, pattern: RegExp): string[] => [...new Set(text.match(pattern))].sort()
const readme = read('test/model/README.md')
const model = readdirSync(join(root, 'test/model'))
  .filter((file) => file.endsWith('.pml'))
  .map((file) => read(`test/model/${file}`))
  .join('\n')

describe('the model', () => {
  it('names only functions that their files declare', () => {
    const references = [...model.matchAll(/(src\/\S+): ([#\w, ]*\w)/g)]
    expect(references).toHaveLength(model.split('src/').length - 1)
    const missing = references.flatMap(([, file = '', names = '']) =>
      names
        .split(', ')
        .filter((name) => !new RegExp(`^((export )?function ${name}\\(|  ${name}\\(.*\\{$)`, 'm').test(read(file)))
        .map((name) => `${file}: ${name}`),
    )
    expect(missing).toEqual([])
  })

  it('names a function above each step', () => {
    const steps = namesIn(read('test/model/raft.pml'), /(?<=:: )\w+(?=\(\))/g)
    const described = model.split(/\r?\n\r?\n/).filter((paragraph) => paragraph.includes('src/'))
    expect(steps).toContain('takePromisedVote')
    expect(steps.filter((step) => !described.some((paragraph) => paragraph.includes(`inline ${step}(`)))).toEqual([])
  })

  it('has no guard that is never removed, and no witness that no search needs', () => {
    expect(namesIn(model, /(?<=GUARD_)(?!name\b)\w+/g)).toEqual(Object.keys(guards).sort())
    const needed = new Set(Object.values(searches).flatMap(({ reaches }) => reaches))
    expect(namesIn(model, /(?<= {2}witness\()\w+/g)).toEqual([...needed].sort())
  })

  it('has the bounds and guards that its README states', () => {
    for (const [name, { bounds }] of Object.entries(searches)) {
      const { voters, terms, entries, unsaved, changes, reads } = bounds
      expect(readme).toContain(
        [`\`${name}\``, voters, terms, entries, unsaved, changes, reads ? 'yes' : 'no'].join(' | '),
      )
    }
    for (const [name, { breaks }] of Object.entries(guards)) expect(readme).toMatch(new RegExp(`${name}.*${breaks}`))
  })
})

describe('a search', () => {
  const passed = `reached oneVoterLeft
Full statespace search for:
State-vector 124 byte, depth reached 328, errors: 0
   118380 states, stored
`

  it('passes if it is complete and has reached its witnesses', () => {
    expect(problemOf(readReport(passed), ['oneVoterLeft'])).toBeNull()
  })

  it.each([
    ['a counterexample', `pan:1: assertion violated noStaleRead (at depth 58)\n${passed}`, 'noStaleRead'],
    ['another error', passed.replace('errors: 0', 'errors: 1'), 'incomplete'],
    ['too little depth', `error: max search depth too small\n${passed}`, 'incomplete'],
    ['too little memory', `pan: reached -DMEMLIM bound\n${passed}`, 'incomplete'],
    ['an interruption', `Warning: Search not completed\n${passed}`, 'incomplete'],
    ['no output', '', 'incomplete'],
    ['a missing witness', passed.replace('oneVoterLeft', 'readByRound'), 'not reached oneVoterLeft'],
  ])('fails with %s', (_, output, problem) => {
    expect(problemOf(readReport(output), ['oneVoterLeft'])).toContain(problem)
  })
})
