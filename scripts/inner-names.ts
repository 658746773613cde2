/**
 * Finds the property names that never leave the worker, so that its build may shorten them. Only plain data is stored,
 * sent or posted: the structured clone and the CBOR writer refuse a function. So a name is inner only if the worker
 * writes it nowhere but in classes and in objects with a function, and if nothing that can come from outside has it.
 * The Raft core's own state is plain data too, but never leaves the core.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import process from 'node:process'
import { imports, isNode, type Node, parse, walk } from './syntax.js'
import { root } from './tree.js'

/** The files with the types of the core's state. What the core hands out has its types in other files. */
const coreFiles = [
  'state',
  'log/log',
  'replication/progress',
  'replication/inflight',
  'snapshots/partial',
  'snapshots/stream',
].map((name) => join(root, `src/raft/${name}.ts`))

function coreNames(): Set<string> {
  return new Set(coreFiles.flatMap((file) => dataNames(file, parse(file, readFileSync(file, 'utf8')))))
}

/** `scripts` are the worker's bundled JavaScript. `outer` has the names that have to stay for any other reason. */
export function innerNames(scripts: readonly string[], outer: ReadonlySet<string>): string[] {
  const [defined, kept] = [new Set<string>(), new Set(outer)]
  const ofCore = coreNames()
  for (const script of scripts) {
    const program = parse('worker.js', script)
    const tables = tablesOf(program)
    const functions = functionsOf(program)
    const hasFunction = (object: Node): boolean =>
      membersOf(object).some(
        (member) => isFunction(member) || (isNode(member.value) && functions.has(member.value.name)),
      )
    walk(program, (node, parent) => {
      for (const text of textsOf(node)) kept.add(text)
      if (node.type === 'ClassBody') for (const name of namesOf(node)) defined.add(name)
      if (node.type !== 'ObjectExpression') return true
      const isTable = tables.has(node) || (isNode(parent?.id) && tables.has(parent.id.name))
      for (const name of namesOf(node)) (!isTable && (hasFunction(node) || ofCore.has(name)) ? defined : kept).add(name)
      return true
    })
  }
  return [...defined].filter((name) => !kept.has(name))
}

/** The names by which a source reads data from outside: those of its types without a function, and its texts. */
export function dataNames(file: string, program: Node): string[] {
  // Comlink calls the functions of the contract by their names.
  const isContract = file.startsWith(join(root, 'src/contract'))
  const names: string[] = []
  walk(program, (node) => {
    // Such a type has only names that another one declares.
    if (isNode(node.typeName) && node.typeName.name === 'Pick') return false
    names.push(...textsOf(node))
    const isType = node.type === 'TSInterfaceBody' || node.type === 'TSTypeLiteral'
    if (isType && (isContract || !membersOf(node).some(isFunction))) names.push(...namesOf(node))
    return true
  })
  return names
}

/** The names of the platform, and the `dataNames` of these sources and of all that they import, types included. */
export function outerNames(entries: readonly string[]): Set<string> {
  // With `v.pipe` renamed, esbuild would bundle all of valibot.
  const names = platformNames().add('pipe')
  const files = new Set(entries.map((entry) => join(root, entry)))
  const ofCore = coreNames()
  for (const file of files) {
    const program = parse(file, readFileSync(file, 'utf8'))
    // Data outside the core may have one of its names without a declared type, as a command's schema has.
    if (!file.startsWith(join(root, 'src/raft')))
      walk(program, (node) => {
        const isObject = node.type === 'ObjectExpression' || node.type === 'ObjectPattern'
        for (const name of isObject ? namesOf(node) : []) if (ofCore.has(name)) names.add(name)
        return true
      })
    if (!coreFiles.includes(file)) for (const name of dataNames(file, program)) names.add(name)
    for (const { specifier } of imports(program))
      if (specifier.startsWith('.')) files.add(join(dirname(file), specifier.replace(/js$/, 'ts')))
  }
  return names
}

/** The members that TypeScript declares for the language and for workers. */
function platformNames(): Set<string> {
  const fromCompiler = createRequire(createRequire(join(root, 'package.json')).resolve('typescript/package.json'))
  const compiler = fromCompiler.resolve(`@typescript/typescript-${process.platform}-${process.arch}/package.json`)
  const folder = join(dirname(compiler), 'lib')
  const names = new Set<string>()
  for (const file of readdirSync(folder).filter((name) => /^lib\.(es|webworker)/.test(name))) {
    walk(parse(file, readFileSync(join(folder, file), 'utf8')), (node) => {
      // A function of a namespace, as of `Reflect`, has an `id`.
      for (const name of [node.key, node.id]) if (isNode(name)) names.add(String(name.name))
      return true
    })
  }
  return names
}

/** The objects whose keys the code uses as texts, as in `table[type]` or `Object.keys(table)`: nodes, or variables' names. */
function tablesOf(program: Node): Set<unknown> {
  const tables = new Set<unknown>()
  const add = (node: unknown): void => {
    if (!isNode(node)) return
    if (node.type === 'ParenthesizedExpression') add(node.expression)
    else tables.add(node.name ?? node)
  }
  walk(program, (node) => {
    const { type, callee } = node
    if (type === 'MemberExpression' && node.computed) add(node.object)
    if (type === 'ForInStatement' || node.operator === 'in') add(node.right)
    if (isNode(callee) && isNode(callee.object) && callee.object.name === 'Object')
      for (const argument of node.arguments as Node[]) add(argument)
    return true
  })
  // A schema's fields are an argument of the function that lists them.
  const listers = new Set<unknown>()
  walk(program, ({ type, id, params }) => {
    const isLister = type === 'FunctionDeclaration' && (params as Node[]).some(({ name }) => name && tables.has(name))
    if (isLister && isNode(id)) listers.add(id.name)
    return true
  })
  walk(program, ({ callee, arguments: given }) => {
    if (isNode(callee) && listers.has(callee.name))
      for (const argument of given as Node[]) if (argument.type === 'ObjectExpression') tables.add(argument)
    return true
  })
  return tables
}

/** The names of a script's own functions and classes. esbuild gives no inner variable one of these. */
function functionsOf(program: Node): Set<unknown> {
  const declared = membersOf(program).flatMap((node) => (node.declarations as Node[] | undefined) ?? [node])
  const functions = declared.filter((node) => /Function|Class/.test((isNode(node.init) ? node.init : node).type))
  return new Set(functions.map(({ id }) => (id as Node).name))
}

function membersOf(node: Node): Node[] {
  return (node.properties ?? node.members ?? node.body) as Node[]
}

function namesOf(node: Node): string[] {
  return membersOf(node).flatMap(({ key, computed }) =>
    !computed && isNode(key) && key.type === 'Identifier' ? [String(key.name)] : [],
  )
}

/** True for a member that always holds a function. A getter does not: a copy of its object has the value. */
function isFunction({ type, kind, optional, value, typeAnnotation }: Node): boolean {
  if (optional || kind === 'get' || kind === 'set') return false
  const held = isNode(typeAnnotation) ? typeAnnotation.typeAnnotation : value
  return type === 'TSMethodSignature' || (isNode(held) && held.type.includes('Function'))
}

function textsOf({ type, value }: Node): string[] {
  if (type === 'TemplateElement') return [(value as { readonly raw: string }).raw]
  return type === 'Literal' && typeof value === 'string' ? [value] : []
}
