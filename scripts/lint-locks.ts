/** An app may replace `navigator.locks` with `room.locks`, so the code of a page has to use `browserLocks`. */
import { isTest, type Violation } from './layers.js'
import { isNode, lineAt, type Node, parse, walk } from './syntax.js'

const allowed = [
  'shared/browser-locks.ts',
  // It runs in the worker, which has its own `navigator`.
  'bridge/worker-locks.ts',
  // It reads the `navigator` of a new frame.
  'bridge/page-worker.ts',
  // It asks only whether the browser has locks.
  'client/platform.ts',
]

const sentence = '`navigator.locks` may be the locks of a room: use `browserLocks` of shared/browser-locks.ts'

/** Checks a tree: sources by their path below `src/`. */
export function checkLocks(sources: ReadonlyMap<string, string>): Violation[] {
  const violations: Violation[] = []
  for (const [file, source] of sources) {
    if (isTest(file) || allowed.includes(file) || !source.includes('navigator')) continue
    walk(parse(file, source), (node) => {
      if (readsLocks(node)) violations.push({ file, line: lineAt(source, node.start), sentence })
      return true
    })
  }
  return violations
}

function readsLocks(node: Node): boolean {
  if (node.type === 'MemberExpression') return nameOf(node) === 'locks' && nameOf(node.object) === 'navigator'
  if (node.type !== 'VariableDeclarator' || nameOf(node.init) !== 'navigator') return false
  const { properties } = Reflect.get(node, 'id') as Node
  return Array.isArray(properties) && properties.some(({ key }: Node) => nameOf(key) === 'locks')
}

/** The last name of an expression: `b` for `b`, `a.b`, `a?.b` and `a['b']`. */
function nameOf(node: unknown): unknown {
  if (!isNode(node)) return undefined
  return node.name ?? node.value ?? nameOf(node.property ?? node.expression)
}
