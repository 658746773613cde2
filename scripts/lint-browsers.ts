/**
 * Code for a page uses nothing that a promised browser lacks, unless its file tests for that feature by `?.`, `typeof`,
 * `in`, `!` or `if`. The rule reads syntax alone, so it finds a method only if no other interface and no source has its name.
 */
import type { Violation } from './layers.js'
import type { Lacking } from './old-browsers.js'
import { pathOf, returnAtTop, scriptsOf } from './sinks.js'
import { isNode, lineAt, type Node, parse, walk } from './syntax.js'

/** Files that no browser runs, by their paths from the root. */
const withoutBrowser = [
  /\.test\.tsx?$|\/test-[^/]*$/,
  /^src\/(cloudflare|command|keeper|node|simulation|storage\/lmdb|vite|signaling\/(mailbox|redis|rooms|server|stun))\//,
  /^docs\/servers\/|^starter\/team\/server\//,
]

/** Uses that the file does not test for, each with the reason why it needs no test. */
const excused: readonly RegExp[] = [
  // The callers catch the error, or have refused with `UnsupportedError`.
  /^src\/(client|storage)\/\S* indexedDB\.databases$/,
  // The manual names this limit: only a description that cannot be packed is compressed.
  /^src\/pairing\/code\.ts (CompressionStream|DecompressionStream|\.pipeThrough)$/,
  // It came with `adoptedStyleSheets`, which is tested for.
  /^src\/(app\/bar|records)\/\S* \.replaceSync$/,
  // Only types name these. `endWithBlock` tests for them.
  /^src\/\S* Symbol\.(asyncD|d)ispose$/,
  // A method of Yjs.
  / \.toArray$/,
]

interface Use {
  readonly file: string
  readonly line: number
  readonly feature: string
  readonly browsers: string
  readonly isTest: boolean
}

/** Checks scripts, the scripts in HTML pages, and the blocks of Markdown pages: texts by their paths from the root. */
export function checkBrowsers(files: ReadonlyMap<string, string>, lacking: Lacking): Violation[] {
  const ownMembers = new Set<string>()
  const uses = [...files]
    .filter(([file]) => !withoutBrowser.some((pattern) => pattern.test(file)))
    .filter(([file, text]) => file.endsWith('.md') || !/^import (.* )?'node:/m.test(text))
    .flatMap(([file, text]) => usesIn(file, text, lacking, ownMembers))
  const tested = new Set(uses.filter(({ isTest }) => isTest).map(({ file, feature }) => file + feature))
  return uses
    .filter(({ file, feature }) => !tested.has(file + feature) && !ownMembers.has(feature))
    .filter(({ file, feature }) => !excused.some((pattern) => pattern.test(`${file} ${feature}`)))
    .map(({ file, line, feature, browsers }) => ({ file, line, sentence: `\`${feature}\` is missing in ${browsers}` }))
}

/** Adds the members that the file declares to `ownMembers`, each with a dot before it. */
function usesIn(file: string, text: string, { paths, members }: Lacking, ownMembers: Set<string>): Use[] {
  const uses: Use[] = []
  const [ownNames, imported] = [new Set<string>(), new Set<string>()]
  for (const { source, start } of scriptsOf(file, text)) {
    walk(parse(file.endsWith('.tsx') ? file : `${file}.ts`, source, returnAtTop), (node, parent) => {
      if (isNode(node.key) && parent?.type !== 'ObjectPattern') ownMembers.add(`.${pathOf(node.key)}`)
      const path = parent ? pathAt(node, parent) : ''
      if (!path) {
        if (node.type === 'Identifier' && parent && isDeclared(node, parent)) ownNames.add(String(node.name))
        if (parent?.local === node) imported.add(String(node.name))
        return true
      }
      const [isPath, member] = [paths.has(path), path.slice(path.lastIndexOf('.') + 1)]
      const isOfLibrary = imported.has(path.slice(0, path.lastIndexOf('.')))
      const isMethod = path.includes('.') && !isOfLibrary && (parent?.callee === node || isTest(node, parent))
      const browsers = isPath ? paths.get(path) : isMethod && members.get(member)
      const line = browsers ? lineAt(text, start + node.start) : 0
      if (browsers)
        uses.push({ file, line, feature: isPath ? path : `.${member}`, browsers, isTest: isTest(node, parent) })
      return true
    })
  }
  return uses.filter(({ feature }) => !ownNames.has(feature.replace(/\..*/, '')))
}

/** What this node reads, as `navigator.locks`, also by `'locks' in navigator`. Empty if it can read no feature. */
function pathAt(node: Node, parent: Node): string {
  const isRead = [parent.callee, parent.object, parent.argument].includes(node) && parent.type !== 'RestElement'
  const path =
    node.type === 'BinaryExpression' && node.operator === 'in'
      ? `${pathOf(node.right)}.${pathOf(node.left)}`
      : node.type === 'MemberExpression' || (node.type === 'Identifier' && isRead)
        ? pathOf(node)
        : ''
  return path.replace(/^(globalThis|window|self)\./, '')
}

function isDeclared(node: Node, parent: Node): boolean {
  const isParameter = Array.isArray(parent.params) && parent.params.includes(node)
  return isParameter || [parent.id, parent.local, parent.type === 'Property' && parent.value].includes(node)
}

function isTest(node: Node, parent: Node | null): boolean {
  const isCondition = parent?.test === node || ['typeof', '!'].includes(String(parent?.operator))
  return isCondition || node.operator === 'in' || parent?.optional === true
}
