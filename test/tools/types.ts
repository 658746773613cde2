/** What a TypeScript user writes, and the options under which it has to compile. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../scripts/tree.js'
import type { Project } from './project.js'

const page = `import { join } from 'comity'
import { type Visit, visit } from 'comity/guests'
import * as raft from 'comity/raft'

export const core: object = raft
export const table: Promise<Visit> = visit('ticket', { signaling: '/signal' })
export async function token(): Promise<number> {
  const room = await join('t')
  return room.locks.request('x', async (lock) => lock?.token ?? 0)
}
// @ts-expect-error a room has a name
void join()
`
const server = `import { createSignalingServer } from 'comity/signaling'

export async function start(): Promise<string> {
  const server = await createSignalingServer({ port: 0 })
  return server.url
}
`
const options = { target: 'ES2022', strict: true, skipLibCheck: false, noEmit: true }

/** With its `module`, as the compiler wants them together. */
export const resolutions = {
  nodenext: { module: 'nodenext', moduleResolution: 'nodenext' },
  bundler: { module: 'esnext', moduleResolution: 'bundler' },
  /** From before `exports`; TypeScript 7 has it no more. */
  node10: { module: 'esnext', moduleResolution: 'node10' },
}

/** Compiles a page, without the types of Node. Throws with what the compiler says. */
export async function compilePage(project: Project, tsc: string, resolution: object): Promise<void> {
  await compile(project, tsc, 'page.ts', page, { ...resolution, lib: ['ES2022', 'DOM'], types: [] })
}

/** Compiles an app that declares its types in `Register`, with right and wrong calls. Throws with what the compiler says. */
export async function compileDeclared(project: Project, tsc: string): Promise<void> {
  const text = readFileSync(join(root, 'test/tools/declared-types.ts.txt'), 'utf8')
  const paths = { react: [join(root, 'node_modules/@types/react')] }
  await compile(project, tsc, 'declared.ts', text, {
    ...resolutions.bundler,
    lib: ['ES2022', 'DOM'],
    types: [],
    paths,
  })
}

const library = `import { join, type Store } from 'comity'
import { useChannel, useVariable, useVariables } from 'comity/react'

export * from 'comity'
export * from 'comity/react'
export type { Register } from 'comity/react'
export const useShared = useVariable
export const useList = useVariables
export const wrap = (store: Store) => (...[key, options]: Parameters<Store['observe']>) => store.observe(key, { ...options })
export const optionsOf = (...[, options]: Parameters<Store['observeAll']>) => options
export const useMessages = useChannel
export const viewsOf = (store: Store, keys: string[]) => [keys.map(store.observe, store), keys.map(store.observeAll, store)]

// This is why the two entries cannot share one Register: that of the hooks leaves other rooms untyped.
declare module 'comity/react' {
  interface Register { presence: { x: number } }
}
export const lobby = async () => void (await join('lobby')).presence.declare({ isReady: true })
`

/** Compiles a library that passes Comity on, with its declarations. Throws with what the compiler says. */
export async function compileLibrary(project: Project, tsc: string): Promise<void> {
  const paths = { react: [join(root, 'node_modules/@types/react')] }
  const own = { ...resolutions.bundler, lib: ['ES2022', 'DOM'], types: [], paths, declaration: true }
  await compile(project, tsc, 'library.ts', library, own)
}

/** Compiles a signaling server, with the types of Node. Throws with what the compiler says. */
export async function compileServer(project: Project, tsc: string): Promise<void> {
  const typeRoots = [join(root, 'node_modules/@types')]
  const own = { ...resolutions.nodenext, lib: ['ES2022'], types: ['node'], typeRoots }
  await compile(project, tsc, 'server.ts', server, own)
}

/** Compiles one file with these options besides the strict ones. Throws with what the compiler says. */
export async function compile(project: Project, tsc: string, file: string, text: string, own: object): Promise<void> {
  project.write(file, text)
  project.write('tsconfig.json', JSON.stringify({ compilerOptions: { ...options, ...own }, files: [file] }))
  await project.run(tsc, '-p', '.')
}
