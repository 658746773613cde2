/** A cached `worker.js` can meet a page of another release, and only `bridgeVersion` tells them that they do not fit. */
import { existsSync, readdirSync } from 'node:fs'
import { cp, mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { root } from '../../scripts/tree.js'
import { bridgeVersion } from '../../src/contract/protocol.js'
import { isThorough } from '../thorough.js'
import { bridgeVersionOf, protocolPath } from './bridge.js'
import { checkOut, isInHistory, type Release, releaseNames } from './builds.js'
import { findBreaks, textOf } from './types/compare.js'
import { type Entries, makeFolder, openDeclarations, removeFolder } from './types/declarations.js'

const previous = releaseNames.at(-1) as Release
let folder: string

beforeAll(async () => {
  folder = await makeFolder()
})
afterAll(() => removeFolder(folder))

async function treeOf(release: Release): Promise<string> {
  const tree = join(folder, release)
  if (await mkdir(tree, { recursive: true })) await checkOut(release, tree)
  return tree
}

/** The protocol reaches calls and answers only through a type parameter, and the views of primitives as `unknown`. */
function modulesOf(tree: string): Entries {
  const views = readdirSync(join(tree, 'src/machine'))
    .flatMap((name) => [`src/machine/${name}/view.ts`, `src/machine/${name}/${name}.ts`])
    .filter((path) => existsSync(join(tree, path)))
  return Object.fromEntries(
    [protocolPath, 'src/contract/messages.ts', ...views].map((path) => [path, join(tree, path)]),
  )
}

/** Of a primitive's exports, only a record travels to the page. `key` is a path and an exported name. */
const isSent = (key: string): boolean => key.startsWith('src/contract/') || key.endsWith('Record')

/** How the messages of two source trees differ, with all types that they import. Comments and the order of members do not count. */
async function changesBetween(oldTree: string, newTree: string): Promise<string[]> {
  const { checker, exportsOf, close } = await openDeclarations(folder, [oldTree, newTree].map(modulesOf))
  try {
    const messagesOf = (tree: string) => new Map([...exportsOf(modulesOf(tree))].filter(([key]) => isSent(key)))
    const [old, now] = [messagesOf(oldTree), messagesOf(newTree)]
    // In both directions, since the older side would ignore a new optional member.
    return [
      ...findBreaks(checker, old, now, new Set()).map(textOf),
      ...findBreaks(checker, now, old, new Set()).map((one) => `in the older code ${textOf(one)}`),
    ]
  } finally {
    close()
  }
}

describe('the messages between page and worker', { timeout: 180_000 }, () => {
  it.runIf(isInHistory(previous))(`are those of ${previous}, or bridgeVersion is higher`, async () => {
    const changes = bridgeVersion > bridgeVersionOf(previous) ? [] : await changesBetween(await treeOf(previous), root)
    expect(changes, `raise bridgeVersion in ${protocolPath}`).toEqual([])
  })

  describe.runIf(isThorough && isInHistory('0.5.0'))('are compared so that', () => {
    it('the changes from 0.5.0 to 0.6.0 are found', async () => {
      expect(await changesBetween(await treeOf('0.5.0'), await treeOf('0.6.0'))).not.toEqual([])
    })

    const member = 'readonly planted?: 1;'
    it.each([
      ['a comment is no change', 'contract/protocol.ts', 'interface Claimed {', '/** Planted. */', false],
      ['a new member of a call is found', 'contract/messages.ts', "type: 'amend';", member, true],
      ['a new answer is found', 'contract/messages.ts', /interface Answers [^{]*\{/, member, true],
      ['a new message is found', 'contract/protocol.ts', 'type WorkerNews =', "| { comity: 'planted' }", true],
      ['a change of a view is found', 'machine/barrier/view.ts', 'interface BarrierRecord {', member, true],
      ['a change of an imported type is found', 'machine/command.ts', 'interface RoomSettings {', member, true],
    ])('%s', async (title, file, after, text, isChange) => {
      const [old, changed] = [await treeOf('0.6.0'), join(folder, title)]
      for (const part of ['src', 'package.json']) await cp(join(old, part), join(changed, part), { recursive: true })
      const path = join(changed, 'src', file)
      const source = await readFile(path, 'utf8')
      expect(source).toMatch(after)
      await writeFile(path, source.replace(after, `$& ${text}`))
      const changes = await changesBetween(old, changed)
      expect(changes).toEqual(isChange ? expect.arrayContaining([expect.stringContaining('planted')]) : [])
    })
  })
})
