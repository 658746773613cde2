/** Reads the rooms of an app from its calls of `openRoom` and `roomsOf`, as far as their arguments are constants. */
import type { Rolldown } from 'vite'

/** What a call is known to pass. */
export interface RoomCall {
  /** Undefined unless it is a constant. */
  readonly name: string | undefined
  /** The same for the option `server`, or its default. */
  readonly server: string | undefined
  /** True if its room is not that of an invite, or has no mailbox at its server. */
  readonly hasNoFirstList: boolean
}

type Context = Pick<Rolldown.PluginContext, 'getModuleInfo' | 'parse' | 'resolve'>

/** The members of ESTree's nodes that this file reads. */
interface Node extends Partial<Record<Link, Node>>, Partial<Record<Links, Node[]>> {
  readonly type: string
  readonly name?: string
  readonly kind?: string
  readonly operator?: string
  readonly computed?: boolean
  readonly value?: unknown
}
type Link = 'argument' | 'callee' | 'declaration' | 'id' | 'imported' | 'init' | 'key' | 'local' | 'right' | 'source'
type Links = 'arguments' | 'body' | 'declarations' | 'properties' | 'specifiers'

/** An expression, and the module whose names it uses. */
type Found = readonly [node: Node, id: string]

/** The most steps from a name to its constant. They also end a circle of imports. */
const stepsMax = 8

/** The calls in the module with this id. */
export async function callsIn(context: Context, id: string): Promise<RoomCall[]> {
  if (!context.getModuleInfo(id)?.code?.includes('comity/app')) return []
  const body = bodyOf(context, id)
  const openers = body
    .flatMap(({ source, specifiers }) => (source?.value === 'comity/app' && specifiers) || [])
    .flatMap(({ imported, local }) => (/^(openRoom|roomsOf)$/.test(imported?.name ?? '') && local?.name) || [])
  const calls = nodesIn(body).filter(
    ({ type, callee }) => type === 'CallExpression' && openers.includes(callee?.name ?? ''),
  )
  return Promise.all(calls.map((call) => readCall(context, call, id)))
}

async function readCall(context: Context, call: Node, id: string): Promise<RoomCall> {
  const [name, options] = call.arguments ?? []
  const option = (key: string) => (options ? memberOf(context, [options, id], key, stepsMax) : undefined)
  const constant = async (found: Found | null | undefined) => found && (await follow(context, found))?.[0].value
  const [server, login, secret, mailbox] = await Promise.all(['server', 'login', 'secret', 'mailbox'].map(option))
  const [room, address] = [
    await constant(name && [name, id]),
    server === undefined ? '/signal' : await constant(server),
  ]
  return {
    name: typeof room === 'string' ? room : undefined,
    server: typeof address === 'string' ? address : undefined,
    hasNoFirstList: address === false || (await constant(login)) === true || Boolean(secret || mailbox),
  }
}

/** Undefined if the object is known to lack that member, and null if that is not known. */
async function memberOf(context: Context, of: Found, key: string, steps: number): Promise<Found | null | undefined> {
  const [node, id = ''] = (steps > 0 && (await follow(context, of))) || []
  if (node?.operator === '&&' && node.right)
    return (await memberOf(context, [node.right, id], key, steps - 1)) === undefined ? undefined : null
  if (node?.type !== 'ObjectExpression') return null
  for (const one of [...(node.properties ?? [])].reverse()) {
    if (one.computed) return null
    if ((one.key?.name ?? one.key?.value) === key) return [one.value as Node, id]
    const spread = one.argument && (await memberOf(context, [one.argument, id], key, steps - 1))
    if (spread !== undefined) return spread
  }
  return undefined
}

/** Follows a name to the value of its top-level `const`, also through imports. Null for any other name. */
async function follow(context: Context, [node, id]: Found, steps = stepsMax): Promise<Found | null> {
  if (node.type !== 'Identifier') return [node, id]
  for (const statement of steps > 0 ? bodyOf(context, id) : []) {
    const { kind, declarations = [] } = statement.declaration ?? statement
    const init = kind === 'const' && declarations.find((one) => one.id?.name === node.name)?.init
    if (init) return follow(context, [init, id], steps - 1)
    const imported = statement.specifiers?.find(({ local }) => local?.name === node.name)?.imported
    const from = imported && (await context.resolve(String(statement.source?.value), id))
    if (imported && from) return follow(context, [imported, from.id], steps - 1)
  }
  return null
}

/** Empty for a module that is no JavaScript by now, such as a file of JSON. */
function bodyOf(context: Context, id: string): Node[] {
  try {
    return context.parse(context.getModuleInfo(id)?.code ?? '').body as unknown as Node[]
  } catch {
    return []
  }
}

function nodesIn(value: unknown): Node[] {
  if (typeof value !== 'object' || value === null) return []
  const inner = Object.entries(value).flatMap(([key, one]) => (key === 'parent' ? [] : nodesIn(one)))
  return 'type' in value ? [value as Node, ...inner] : inner
}
