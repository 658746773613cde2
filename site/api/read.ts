/** Reads the exports of each entry from the package's declarations. It uses the compiler API of TypeScript 6. */
import { readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import ts from 'typescript'
import { root } from '../../scripts/tree.js'
import { typesFolder } from '../folders.js'

/** An export, or a member of one. */
export interface Item {
  readonly name: string
  readonly kind: 'function' | 'class' | 'constant' | 'type' | 'constructor' | 'method' | 'property'
  /** Its declarations, with all overloads. Those of a class or an interface end before the members. */
  readonly signature: string
  /** Its docstrings, as Markdown. */
  readonly doc: string
  /** The package's types that the signature names. */
  readonly uses: readonly ts.Symbol[]
  readonly symbol: ts.Symbol
  /** Includes the members that it inherits from types of the package. */
  readonly members: readonly Item[]
  /** An earlier entry exports it too. Its members are listed only there. */
  readonly isRepeated?: boolean
}

/** One key of `exports` in package.json. */
export interface Entry {
  /** As it is imported: `comity/react`. */
  readonly name: string
  readonly exports: readonly Item[]
  /** Types that no entry exports, and that the signatures of these exports name. */
  readonly unexported: readonly Item[]
}

/** All entries in the order of package.json, each with its exports by name. */
export function readEntries(): Entry[] {
  const files = entryFiles()
  const options = { module: ts.ModuleKind.NodeNext, target: ts.ScriptTarget.ESNext, strict: true }
  const program = ts.createProgram([...files.values()], options)
  const checker = program.getTypeChecker()
  const exported = new Set<ts.Symbol>()
  const entries = [...files].map(([name, file]) => {
    const source = program.getSourceFile(file)
    const module = source && checker.getSymbolAtLocation(source)
    if (!module) throw new Error(`${name} has no declarations in ${file}`)
    const exports = checker.getExportsOfModule(module).map((symbol) => {
      const item = itemOf(symbol, checker)
      return exported.has(item.symbol) ? { ...item, members: [], isRepeated: true } : item
    })
    for (const { symbol } of exports) exported.add(symbol)
    return { name, exports: exports.sort(byName) }
  })
  return entries.map((entry) => {
    const used = new Set(entry.exports.flatMap((item) => [item, ...item.members]).flatMap(({ uses }) => uses))
    const items = [...used].filter((symbol) => !exported.has(symbol)).map((symbol) => itemOf(symbol, checker))
    return { ...entry, unexported: items.filter(({ kind }) => kind === 'type').sort(byName) }
  })
}

function entryFiles(): Map<string, string> {
  const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  const files = new Map<string, string>()
  for (const [path, { types }] of Object.entries<{ types?: string }>(manifest.exports)) {
    // The worker is a script to start, and exports nothing.
    if (types && path !== './worker') files.set(`comity${path.slice(1)}`, join(typesFolder, relative('dist', types)))
  }
  return files
}

function itemOf(named: ts.Symbol, checker: ts.TypeChecker): Item {
  const symbol = targetOf(named, checker)
  const nodes = symbol.declarations ?? []
  const kind = kindOf(symbol)
  const tags = symbol.getJsDocTags(checker).map(({ name, text }) => `*${name}:* ${ts.displayPartsToString(text)}`)
  return {
    name: kind === 'constructor' ? kind : checker.symbolToString(named),
    kind,
    signature: nodes.map(signatureOf).join('\n\n'),
    doc: [ts.displayPartsToString(symbol.getDocumentationComment(checker)), ...tags].join('\n\n'),
    uses: usesOf(nodes, checker).filter((used) => used !== symbol),
    symbol,
    members: nodes.some(hasMembers) ? membersOf(symbol, checker).map((member) => itemOf(member, checker)) : [],
  }
}

function membersOf(symbol: ts.Symbol, checker: ts.TypeChecker): ts.Symbol[] {
  const constructors = symbol.members?.get(ts.InternalSymbolName.Constructor) ?? []
  const statics = symbol.exports?.values() ?? []
  const all = [constructors, ...statics, ...checker.getDeclaredTypeOfSymbol(symbol).getProperties()].flat()
  const isPublic = (node: ts.Declaration): boolean =>
    isOwn(node) && !(ts.getCombinedModifierFlags(node) & ts.ModifierFlags.NonPublicAccessibilityModifier)
  return all.filter(({ name, declarations }) => !name.startsWith('#') && declarations?.some(isPublic))
}

function kindOf({ flags }: ts.Symbol): Item['kind'] {
  if (flags & ts.SymbolFlags.Function) return 'function'
  if (flags & ts.SymbolFlags.Class) return 'class'
  if (flags & ts.SymbolFlags.Variable) return 'constant'
  if (flags & ts.SymbolFlags.Constructor) return 'constructor'
  if (flags & ts.SymbolFlags.Method) return 'method'
  return flags & ts.SymbolFlags.PropertyOrAccessor ? 'property' : 'type'
}

function signatureOf(node: ts.Declaration): string {
  const whole = ts.isVariableDeclaration(node) ? `const ${node.getText()}` : node.getText()
  const text = hasMembers(node) ? headOf(node) : whole
  const unindented = ts.isClassElement(node) || ts.isTypeElement(node) ? text.replace(/^ {4}/gm, '') : text
  return unindented.replace(/^(export )?(declare )?|;$/gm, '').replaceAll('    ', '  ')
}

/** Keeps the members without a name, such as call signatures, since they get no section of their own. */
function headOf(node: ts.ClassDeclaration | ts.InterfaceDeclaration): string {
  const head = node.getSourceFile().text.slice(node.getStart(), node.members.pos - 1)
  const nameless = [...node.members].filter((member) => !member.name && !ts.isConstructorDeclaration(member))
  return nameless.length === 0 ? head.trim() : `${head}{${nameless.map((member) => member.getFullText()).join('')}\n}`
}

function usesOf(declarations: readonly ts.Declaration[], checker: ts.TypeChecker): ts.Symbol[] {
  const used = new Set<ts.Symbol>()
  const types = ts.SymbolFlags.Class | ts.SymbolFlags.Interface | ts.SymbolFlags.TypeAlias
  const visit = (node: ts.Node): void => {
    const named = ts.isIdentifier(node) ? checker.getSymbolAtLocation(node) : undefined
    const symbol = named && targetOf(named, checker)
    if (symbol && symbol.flags & types && symbol.declarations?.some(isOwn)) used.add(symbol)
    if (hasMembers(node)) node.heritageClauses?.forEach(visit)
    else node.forEachChild(visit)
  }
  declarations.forEach(visit)
  return [...used]
}

function targetOf(symbol: ts.Symbol, checker: ts.TypeChecker): ts.Symbol {
  return symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol
}

function hasMembers(node: ts.Node): node is ts.ClassDeclaration | ts.InterfaceDeclaration {
  return ts.isClassDeclaration(node) || ts.isInterfaceDeclaration(node)
}

/** False for the declarations of the DOM, of Node and of other packages. */
function isOwn(node: ts.Node): boolean {
  return !relative(typesFolder, node.getSourceFile().fileName).startsWith('..')
}

function byName(one: Item, other: Item): number {
  return one.name.localeCompare(other.name, 'en')
}
