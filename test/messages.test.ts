/** The samples show an error's message to a person, as apps do. So no message uses the protocol's words. */
import { globSync, readFileSync } from 'node:fs'
import { expect, it } from 'vitest'

const jargon = /(?<![\w.-])(histor(y|ies)|quorums?|drafts?)(?![\w-])/i
/** Only developers and operators read what these say. */
const forDevelopers = /\.test\.|\btest-|^src.(simulation|testing|inspector|keeper|command)\b/
/** Comments, the entries of the inspector's log, and the browser's own history. */
const skipped = /^\s*(\/\/|\/?\*)|\b(log|events)\.(history|note)\(|browser’s history/

/** The texts of several words in that line, without their expressions. */
function sentencesIn(line: string): string[] {
  const texts = skipped.test(line) ? [] : (line.match(/(['"`]).*?\1/g) ?? [])
  return texts.map((text) => text.replace(/\$\{.*?\}/g, '')).filter((text) => text.includes(' '))
}

it('no message of the library speaks of histories, quorums or drafts', () => {
  const sentences = globSync('src/**/*.ts')
    .filter((file) => !forDevelopers.test(file))
    .flatMap((file) => readFileSync(file, 'utf8').split('\n').flatMap(sentencesIn))
  expect(sentences.length).toBeGreaterThan(1_000)
  expect(sentences.filter((text) => jargon.test(text))).toEqual([])
})
