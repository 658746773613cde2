/** Turns the functions of a script into arrow functions, which a minifier can write without `function` and `return`. */
import { isNode, type Node, parse, walk } from './syntax.js'

/**
 * `script` is one call of a function, printed with each statement on lines of its own. All bodies keep their lines and
 * columns, so its source map still fits. A function stays if an earlier statement can call it, since an arrow is not hoisted.
 */
export function withArrows(script: string): string {
  const statements = outermostBlock(parse('worker.js', script))
  const functions = new Map(statements.filter(isFunction).map((node) => [(node.id as Node).name, node]))
  const reached = new Set<Node>()
  const reach = (from: Node): void =>
    walk(from, ({ name }) => {
      const called = functions.get(name)
      if (!called || reached.has(called)) return true
      reached.add(called)
      reach(called)
      return true
    })
  let [result, at] = ['', 0]
  for (const statement of statements) {
    if (!isFunction(statement)) reach(statement)
    else if (!reached.has(statement)) {
      result += script.slice(at, statement.start) + asArrow(script, statement)
      at = statement.end
    }
  }
  return result + script.slice(at)
}

const isFunction = ({ type }: Node): boolean => type === 'FunctionDeclaration'

function outermostBlock(program: Node): Node[] {
  let block: Node | undefined
  walk(program, (node) => {
    if (node.type === 'BlockStatement') block ??= node
    return !block
  })
  return block?.body as Node[]
}

function asArrow(script: string, { start, end, id, body, async }: Node): string {
  const text = script.slice(start, end)
  if (!isNode(id) || !isNode(body) || /^(async )?function\s*\*|\b(this|arguments|new\.target)\b/.test(text)) return text
  const head = `var ${id.name}=${async ? 'async' : ''}${script.slice(id.end, body.start)}=>`
  return `${head.padEnd(body.start - start)}${script.slice(body.start, end)};`
}
