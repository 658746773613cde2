/** Compares the exports that the latest release's manual names with today's, member by member. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { root } from '../../../scripts/tree.js'
import { isInHistory, previousRelease } from '../builds.js'
import { type Break, findBreaks, textOf } from '../types/compare.js'
import { entriesOf, entriesOfRelease, makeFolder, openDeclarations, removeFolder } from '../types/declarations.js'
import { breaks } from './breaks.js'
import { libraryBuilt } from './library-built.js'

/** The names in the samples and code spans of the pages for users. */
function namesInManual(tree: string): Set<string> {
  const pages = readdirSync(join(tree, 'docs'), { recursive: true, encoding: 'utf8' })
    .filter((page) => page.endsWith('.md') && !page.startsWith('internals'))
    .map((page) => join('docs', page))
  const code = ['README.md', ...pages].flatMap(
    (page) => readFileSync(join(tree, page), 'utf8').match(/```.*?```|`[^`\n]+`/gs) ?? [],
  )
  return new Set(code.join(' ').match(/\w+/g))
}

const lastNameIn = (path: string): string => path.match(/\w+/g)?.at(-1) ?? ''

/** A later release may add a code, a reason or a choice. */
const isNewWord = ({ kind, detail = '' }: Break): boolean => kind === 'may now be' && detail.startsWith('"')

it.runIf(isInHistory(previousRelease))(
  `today's types serve the manual of ${previousRelease}, except for the listed breaks`,
  async () => {
    const folder = await makeFolder()
    onTestFinished(() => removeFolder(folder))
    const [old, today] = [await entriesOfRelease(previousRelease, folder), await entriesOf(root)]
    const { checker, exportsOf, close } = await openDeclarations(folder, [old, today])
    onTestFinished(close)
    const names = namesInManual(join(folder, previousRelease))
    const shown = new Map([...exportsOf(old)].filter(([key]) => names.has(lastNameIn(key))))
    expect([...shown.keys()]).toEqual(expect.arrayContaining(['comity join', 'comity/app openRoom']))

    const found = findBreaks(checker, shown, exportsOf(today), libraryBuilt)
      .filter((one) => !isNewWord(one) && (one.kind !== 'is gone' || names.has(lastNameIn(one.path))))
      .map(textOf)
    expect(found.sort(), 'mend each break, or list it in breaks.ts').toEqual(
      breaks.flatMap(({ types = [] }) => types).sort(),
    )
  },
)
