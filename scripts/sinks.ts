/**
 * Text stays text. Any member can write any value, so a page gives no computed text to an API that reads it as markup, as code, as an
 * address or as CSS. The rule reads syntax alone: it stops a slip, not a sink that is reached through an alias.
 */
import type { Violation } from './layers.js'
import { isNode, lineAt, type Node, parse, walk } from './syntax.js'

type Kind = 'markup' | 'code' | 'address' | 'style' | 'attribute'

interface Sink {
  readonly name: string
  readonly kind: Kind
  readonly values: readonly unknown[]
}

const advice: Readonly<Record<Kind, string>> = {
  markup: 'reads text as markup: give it fixed text, or build nodes',
  code: 'runs text as code: give it a function',
  address: 'follows any address: begin it with fixed text, such as `?`, `#` or `/page`',
  style: 'reads text as CSS, which can load addresses: give it fixed text and numbers',
  attribute: 'may set any attribute: give it a fixed name, or a number',
}

/** Properties and attributes, in lower case. */
const properties: ReadonlyMap<string, Kind> = new Map([
  ...['innerhtml', 'outerhtml', 'srcdoc', '__html'].map((name) => [name, 'markup'] as const),
  ...['href', 'xlink:href', 'src', 'srcset', 'formaction', 'location'].map((name) => [name, 'address'] as const),
  ...['style', 'csstext'].map((name) => [name, 'style'] as const),
])

/** Attributes whose names are too common to be refused as properties. */
const addressAttributes = new Set(['action', 'data', 'poster'])

/** Each pattern matches the end of what is called. `from` and `to`: the arguments that are read in that way. */
const calls: readonly { pattern: RegExp; kind: Kind; from?: number; to?: number }[] = [
  { pattern: /\.(insertAdjacentHTML|setHTMLUnsafe|parseHTMLUnsafe|createContextualFragment)$/, kind: 'markup' },
  { pattern: /(\bdocument\.write(ln)?|\.parseFromString)$/, kind: 'markup' },
  { pattern: /^((window|globalThis)\.)?(eval|Function)$/, kind: 'code' },
  { pattern: /(\blocation\.(assign|replace)|\bwindow\.open|\bnavigation\.navigate)$/, kind: 'address', to: 1 },
  { pattern: /\.setProperty$/, kind: 'style', from: 1 },
  { pattern: /\.(insertRule|replaceSync)$/, kind: 'style', to: 1 },
]

/** Properties of CSS that take no `url()`, so any text is harmless there. Add one when a page needs it. */
const harmlessStyles = new Set([
  'borderColor',
  'borderRadius',
  'color',
  'height',
  'left',
  'opacity',
  'top',
  'translate',
  'width',
])

/** No text that follows can change the origin or the scheme. An image runs no script. */
const fixedStart = /^([?#]|\/\w|\.\/|https?:\/\/[^/]+\/|data:image\/)/

/** A block of the docs may be the body of a function. */
export const returnAtTop = /'return' statement/

/** Checks scripts, the scripts in HTML pages, and the blocks of Markdown pages: texts by their paths. */
export function checkSinks(files: ReadonlyMap<string, string>): Violation[] {
  const violations: Violation[] = []
  for (const [file, text] of files) {
    for (const { source, start } of scriptsOf(file, text)) {
      walk(parse(file.endsWith('.tsx') ? file : `${file}.ts`, source, returnAtTop), (node, parent) => {
        const sink = sinkOf(node, parent)
        if (sink && !sink.values.every((value) => isHarmless(sink.kind, value))) {
          const sentence = `\`${sink.name}\` ${advice[sink.kind]}`
          violations.push({ file, line: lineAt(text, start + node.start), sentence })
        }
        return true
      })
    }
  }
  return violations
}

export function scriptsOf(file: string, text: string): { source: string; start: number }[] {
  if (!/\.(html|md)$/.test(file)) return [{ source: text, start: 0 }]
  const blocks = /(^ *```(?:ts|typescript|js|javascript)\r?\n)(.*?)^ *```/gms
  const elements = /(<script(?: type="module")?>)(.*?)<\/script>/gs
  return [...text.matchAll(blocks), ...text.matchAll(elements)].map(({ 1: opening = '', 2: source = '', index }) => ({
    source,
    start: index + opening.length,
  }))
}

function sinkOf(node: Node, parent: Node | null): Sink | null {
  switch (node.type) {
    case 'AssignmentExpression':
      return assignedSink(pathOf(node.left), node.right)
    case 'Property':
      // As in `Object.assign(link, { href })`.
      return parent?.type === 'ObjectPattern' || node.computed === true
        ? null
        : propertySink(pathOf(node.key), node.value)
    case 'JSXAttribute':
      return jsxSink(node)
    case 'CallExpression':
    case 'NewExpression':
      return calledSink(pathOf(node.callee), Array.isArray(node.arguments) ? node.arguments : [])
    default:
      return null
  }
}

function jsxSink({ name, value }: Node): Sink | null {
  const attribute = isNode(name) ? String(name.name) : ''
  const given = isNode(value) && value.type === 'JSXExpressionContainer' ? value.expression : value
  if (attribute !== 'style' || !isNode(given) || !Array.isArray(given.properties)) return propertySink(attribute, given)
  const styles = (given.properties as Node[]).filter(
    ({ key, computed }) => computed || !harmlessStyles.has(pathOf(key)),
  )
  return { name: attribute, kind: 'style', values: styles.map((style) => style.value) }
}

function assignedSink(path: string, value: unknown): Sink | null {
  const [, style] = /\.style\.([^.]*)$/.exec(path) ?? []
  if (style !== undefined)
    return harmlessStyles.has(style) ? null : { name: `style.${style}`, kind: 'style', values: [value] }
  return path.includes('.') || path === 'location' ? propertySink(lastOf(path), value) : null
}

function propertySink(name: string, value: unknown): Sink | null {
  const kind = properties.get(name.toLowerCase())
  return kind ? { name, kind, values: [value] } : null
}

function calledSink(path: string, given: readonly unknown[]): Sink | null {
  if (/\.setAttribute(NS)?$/.test(path)) return attributeSink(given.at(-2), given.at(-1))
  if (path === 'Object.assign' && pathOf(given[0]).endsWith('.style'))
    return { name: path, kind: 'style', values: given }
  const call = calls.find(({ pattern }) => pattern.test(path))
  return call ? { name: lastOf(path), kind: call.kind, values: given.slice(call.from, call.to) } : null
}

function attributeSink(attribute: unknown, value: unknown): Sink | null {
  if (!isNode(attribute) || typeof attribute.value !== 'string')
    return { name: 'setAttribute', kind: 'attribute', values: [value] }
  const name = attribute.value.toLowerCase()
  if (name.startsWith('on')) return { name, kind: 'code', values: [value] }
  return addressAttributes.has(name) ? { name, kind: 'address', values: [value] } : propertySink(name, value)
}

function isHarmless(kind: Kind, value: unknown): boolean {
  if (isFixed(value)) return true
  const isBlob = isNode(value) && pathOf(value.callee) === 'URL.createObjectURL'
  return kind === 'address' && (isBlob || pathOf(value) === 'location.href' || fixedStart.test(startOf(value)))
}

/** Made of literals and numbers alone. */
function isFixed(value: unknown): boolean {
  if (!isNode(value)) return false
  switch (value.type) {
    case 'Literal':
      return true
    case 'TemplateLiteral':
      return Array.isArray(value.expressions) && value.expressions.every(isFixed)
    case 'BinaryExpression':
      return value.operator !== '+' || (isFixed(value.left) && isFixed(value.right))
    case 'CallExpression': {
      const called = pathOf(value.callee)
      if (called === 'String') return Array.isArray(value.arguments) && value.arguments.every(isFixed)
      return /^(Number|Math\.\w+)$/.test(called)
    }
    default:
      return false
  }
}

/** The text of a template before its first `${`. */
function startOf(value: unknown): string {
  const [first] = isNode(value) && Array.isArray(value.quasis) ? (value.quasis as { value: { cooked: string } }[]) : []
  return first?.value.cooked ?? ''
}

/** `a.b.c` for `a.b['c']`. A part that has no fixed name is empty. */
export function pathOf(value: unknown): string {
  if (!isNode(value)) return ''
  if (value.type === 'Identifier') return String(value.name)
  if (value.type === 'Literal') return String(value.value)
  if (value.type !== 'MemberExpression') return ''
  const isNamed = value.computed !== true || (isNode(value.property) && value.property.type === 'Literal')
  return `${pathOf(value.object)}.${isNamed ? pathOf(value.property) : ''}`
}

function lastOf(path: string): string {
  return path.slice(path.lastIndexOf('.') + 1)
}
