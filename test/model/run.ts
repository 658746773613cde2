/** `npm run test:model`: runs each search of the model, and then removes each guard. One program runs at a time. */
import process from 'node:process'
import { readOptions } from '../../scripts/command-line.js'
import { problemOf, readReport } from './report.js'
import { type Guard, guards, type Search, searches } from './searches.js'
import { findCounterexample, provideSpin, searchAll, spinPackages } from './spin.js'

const usage = `Usage: npm run test:model -- [--trace] [NAME...]

  --trace   prints the steps of each removed guard's counterexample
  NAME      runs only this search: ${Object.keys(searches).join(', ')}
            or removes only this guard: ${Object.keys(guards).join(', ')}`

const { values, names } = readOptions({
  usage,
  options: { trace: { type: 'boolean' } },
  names: Object.keys({ ...searches, ...guards }),
})

function fail(message: string): void {
  console.log(`FAILED ${message}`)
  process.exitCode = 1
}

function printSteps(steps: readonly string[]): void {
  for (const step of steps) console.log(`     ${step}`)
}

function runSearch(name: string, { bounds, reaches }: Search): void {
  const output = searchAll(bounds)
  const report = readReport(output)
  const problem = problemOf(report, reaches)
  if (problem === null) {
    console.log(`ok ${name}: complete, ${report.states.toLocaleString('en')} states, ${Math.ceil(report.megabytes)} MB`)
    console.log(`     reached ${reaches.join(', ')}`)
    return
  }
  fail(`${name}: ${problem}\n${output}`)
  if (report.violated !== null) printSteps(findCounterexample(bounds, report.violated, null) ?? [])
}

function removeGuard(name: string, { search, breaks }: Guard): void {
  const steps = findCounterexample(searches[search].bounds, breaks, name)
  if (steps === null) {
    fail(`without ${name}: ${search} finds no counterexample to ${breaks}`)
    return
  }
  console.log(`ok without ${name}: ${search} finds a counterexample to ${breaks}`)
  if (values.trace) printSteps(steps)
}

if (await provideSpin()) {
  const isChosen = (name: string): boolean => names.length === 0 || names.includes(name)
  for (const [name, search] of Object.entries(searches)) if (isChosen(name)) runSearch(name, search)
  for (const [name, guard] of Object.entries(guards)) if (isChosen(name)) removeGuard(name, guard)
} else {
  fail(`to find Spin and gcc. Install them (apt-get install ${spinPackages.join(' ')}).`)
}
