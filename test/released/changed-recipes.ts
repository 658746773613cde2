/** Finds the recipe tests of a release that today's own recipe tests do not repeat word for word. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const folder = 'test/recipes'

/** The paths of the recipe tests in the tree `old` whose text, helpers or samples differ in the tree `today`. */
export function changedRecipes(old: string, today: string): string[] {
  const read = (tree: string, file: string): string =>
    existsSync(join(tree, file)) ? readFileSync(join(tree, file), 'utf8') : ''
  const differs = (file: string, part = (text: string) => text): boolean =>
    part(read(old, file)) !== part(read(today, file))
  const files = readdirSync(join(old, folder)).map((name) => `${folder}/${name}`)
  const tests = files.filter((file) => file.endsWith('.test.ts'))
  if (files.some((file) => file.endsWith('.ts') && !tests.includes(file) && differs(file))) return tests
  return tests.filter((file) => {
    const text = read(old, file)
    const pages = text.match(/(?<=')(docs\/[\w/-]+|README)\.md(?=')/g) ?? []
    // Such a test reads more than samples, or computes the names of its pages.
    const readsMore = pages.length === 0 || /tableOf|docPages|readFile|examples\/|\.md`/.test(text)
    return readsMore || differs(file) || pages.some((page) => differs(page, samplesIn))
  })
}

function samplesIn(page: string): string {
  return String(page.match(/^ *```.*?^ *```/gms))
}
