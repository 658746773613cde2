/** Builds `comity/app` in two parts, so that an invited person sees the mailbox's copy before most of Comity has come. */
import { existsSync } from 'node:fs'
import { posix } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { HtmlTagDescriptor, Plugin, Rolldown } from 'vite'

const dist = fileURLToPath(new URL('..', import.meta.url)).replaceAll('\\', '/')
const [firstPart, laterPart] = [`${dist}app/split/index.js`, `${dist}app/split/rest.js`]
/** Stands for `join` in `RoomProvider`, which needs that only with a `name`, and awaits it. */
const lateJoin = '\0comity-join'
const openers = ['open', 'rooms-of'].map((name) => `${dist}app/split/${name}.js`)
const preloadHelper = '\0vite/preload-helper.js'
/** These use a room's mailbox within their calls. An app with one of them gets its room only with the later part. */
const needsPeer = /^(guests|versions|inspector|records)\/|^(mailbox\/index|client\/join)\.js/

type Hooks = Pick<Plugin, 'resolveId' | 'load' | 'outputOptions' | 'generateBundle' | 'transformIndexHtml'>
type Context = Pick<Rolldown.PluginContext, 'meta' | 'environment'>
type Chunk = Rolldown.OutputChunk

export function splitHooks(): Hooks {
  // The repository's own tests run the sources.
  if (!existsSync(firstPart)) return {}
  let isSplit = false
  return {
    resolveId: {
      order: 'pre',
      async handler(source, importer = '') {
        const isJoin = source.endsWith('/join.js') && importer === `${dist}react/provider.js`
        if ((source !== 'comity/app' && !isJoin) || !isPageBuild(this)) return null
        if (isJoin) return lateJoin
        // An alias or a workspace may lead to another copy of Comity.
        if ((await this.resolve(source, importer))?.id !== `${dist}app/index.js`) return null
        isSplit = true
        return firstPart
      },
    },
    load(id) {
      const module = JSON.stringify(`${dist}client/join.js`)
      return id === lateJoin ? `export const join = async (...given) => (await import(${module})).join(...given)` : null
    },
    // The first part would be up to eight files, one for each set of later chunks that share modules with it.
    outputOptions(options) {
      const hasOwn = options.codeSplitting !== undefined || options.manualChunks || options.advancedChunks
      // A group would give each of several pages the code of all.
      if (hasOwn || !isPageBuild(this) || inputsOf(this).length > 1) return null
      const test = (id: string): boolean => isSplit && (id.startsWith(dist) || id === preloadHelper)
      return { ...options, codeSplitting: { groups: [{ name: 'comity', test, tags: ['$initial'] }] } }
    },
    generateBundle(_options, bundle) {
      const chunks = chunksOf(bundle)
      // A group of the app's config can put its modules into a chunk that is no entry.
      const awaits = (id: string): boolean =>
        !id.startsWith(dist) &&
        !id.includes('/node_modules/') &&
        hasTopLevelAwait(this.getModuleInfo(id)?.code ?? '', this)
      const awaited = reachedFrom(chunks, holding(chunks, laterPart)).find(({ moduleIds }) => moduleIds.some(awaits))
      if (awaited)
        this.error(
          `the later part of comity/app imports ${awaited.fileName}, which may wait for it at its top level. Pass { firstVisit: false } to comity(), or let Vite choose the chunks`,
        )
    },
    transformIndexHtml: {
      order: 'post',
      handler(html, { bundle = {}, chunk }) {
        const chunks = chunksOf(bundle)
        const first = reachedFrom(chunks, chunk)
        const later = laterChunks(chunks, chunk)
        if (holding(chunks, laterPart) && openers.some((id) => holding(first, id)) && !usesPeer(chunks, chunk))
          return [{ tag: 'meta', attrs: { name: 'comity-first-visit' }, injectTo: 'head' }]
        const [, base] = new RegExp(`"([^"]*/)${posix.basename(chunk?.fileName ?? '\0')}"`).exec(html) ?? []
        const from = posix.dirname(chunk?.fileName ?? '')
        const link = ({ fileName }: Chunk): HtmlTagDescriptor => ({
          tag: 'link',
          attrs: { rel: 'modulepreload', crossorigin: true, href: base + posix.relative(from, fileName) },
          injectTo: 'head',
        })
        // The page waits for them anyway, and would ask only a round trip later.
        const isWanted = [...openers, lateJoin].some((id) => holding(first, id))
        return base && isWanted ? later.map(link) : []
      },
    },
  }
}

/** The names of the files that the page of that entry loads as the later part of `comity/app`. */
export function restFiles(bundle: Rolldown.OutputBundle, entry: Chunk | undefined): string[] {
  return laterChunks(chunksOf(bundle), entry).map(({ fileName }) => fileName)
}

/** Rollup puts the modules that both parts share into the entry. A page that awaits its room there would never go on. */
function isPageBuild(context: Context): boolean {
  const { meta, environment } = context
  if (!meta.rolldownVersion || environment.mode !== 'build') return false
  const { consumer, build } = environment.config
  const { output } = build.rolldownOptions
  const isOneFile = [output ?? []].flat().some((one) => one.codeSplitting === false || one.inlineDynamicImports)
  return consumer === 'client' && !build.lib && !isOneFile && inputsOf(context).every((one) => one.endsWith('.html'))
}

function inputsOf({ environment }: Context): string[] {
  const { input = 'index.html' } = environment.config.build.rolldownOptions
  return typeof input === 'string' ? [input] : Object.values(input)
}

function laterChunks(chunks: readonly Chunk[], entry: Chunk | undefined): Chunk[] {
  const first = reachedFrom(chunks, entry)
  const later = holding(chunks, laterPart) ?? holding(chunks, `${dist}client/join.js`)
  return reachedFrom(chunks, later).filter((one) => !first.includes(one))
}

/** Looks at all that the page can load but the later part, which has the mailbox itself. */
function usesPeer(chunks: readonly Chunk[], entry: Chunk | undefined): boolean {
  const isSkipped = (one: Chunk): boolean =>
    Boolean(holding([one], laterPart) ?? holding([one], `${dist}client/join.js`))
  const reached = new Set(reachedFrom(chunks, entry))
  for (const { dynamicImports } of reached)
    for (const next of chunks)
      if (dynamicImports.includes(next.fileName) && !isSkipped(next))
        for (const one of reachedFrom(chunks, next)) reached.add(one)
  return [...reached].some(({ modules }) =>
    Object.entries(modules).some(
      ([id, { renderedLength }]) => renderedLength > 0 && id.startsWith(dist) && needsPeer.test(id.slice(dist.length)),
    ),
  )
}

function chunksOf(bundle: Rolldown.OutputBundle): Chunk[] {
  return Object.values(bundle).filter((file) => file.type === 'chunk')
}

function holding(chunks: readonly Chunk[], id: string): Chunk | undefined {
  return chunks.find(({ moduleIds, facadeModuleId }) => facadeModuleId === id || moduleIds.includes(id))
}

/** That chunk, and those that have to run before it. */
function reachedFrom(chunks: readonly Chunk[], start: Chunk | undefined): Chunk[] {
  const reached = new Set(chunks.filter(({ fileName }) => fileName === start?.fileName))
  for (const { imports } of reached) for (const one of chunks) if (imports.includes(one.fileName)) reached.add(one)
  return [...reached]
}

function hasTopLevelAwait(code: string, context: Pick<Rolldown.PluginContext, 'parse'>): boolean {
  const awaits = (node: unknown): boolean => {
    const { type = '', await: isAwaited } = Object(node)
    if (typeof node !== 'object' || !node || /Function/.test(type)) return false
    return type === 'AwaitExpression' || isAwaited === true || Object.values(node).some(awaits)
  }
  return code.includes('await') && awaits(context.parse(code))
}
