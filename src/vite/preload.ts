/** Lets a built page ask for the chunks of `join` together with its own script, and not after that script has run. */
import { posix } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { HtmlTagDescriptor, IndexHtmlTransformContext, Plugin, ResolvedConfig } from 'vite'

type Bundle = NonNullable<IndexHtmlTransformContext['bundle']>
type Chunk = NonNullable<IndexHtmlTransformContext['chunk']>

/** The folder of Comity's modules, written as Vite writes the id of a module. */
const ownFolder = fileURLToPath(new URL('..', import.meta.url)).replaceAll('\\', '/')
/** The modules that a `join` with a server and a secret loads. The worker's second script is left out, so it comes last. */
const needed = ['bridge/start', 'client/page/network/network', 'network/signal-seal', 'bridge/worker-source']
/** The attribute by which a link names its module. */
const mark = 'data-comity'

export function preloadHooks(): Pick<Plugin, 'configResolved' | 'transform' | 'transformIndexHtml'> {
  let config: ResolvedConfig
  // Only the app's own function knows the addresses of `renderBuiltUrl`.
  const isOn = (): boolean =>
    config.command === 'build' && config.build.modulePreload !== false && !config.experimental.renderBuiltUrl
  return {
    configResolved(resolved) {
      config = resolved
    },
    transform: {
      filter: { id: /\/(bridge\/client|client\/page\/browser-platform)\.[jt]s$/ },
      handler(code, id, options) {
        const importer = moduleOf(id)
        if (!isOn() || options?.ssr || config.build.lib || importer === undefined) return null
        return { code: repeatLinks(code, importer), map: null }
      },
    },
    transformIndexHtml(_html, { bundle, chunk, path }) {
      return isOn() && bundle && chunk ? linksOf(chunk, bundle, addressOfRoot(config.base, path)) : []
    },
  }
}

/** The path of one of Comity's modules below its folder, without the extension. Undefined for any other id. */
function moduleOf(id: string): string | undefined {
  return id.startsWith(ownFolder) ? id.slice(ownFolder.length).replace(/\.[jt]s$/, '') : undefined
}

/**
 * Lets each `import()` of a needed module first add a copy of its link to the page's head, which fetches nothing.
 * WebKit remembers a failed preload, so `bridge/chunk.ts` asks again under another address, which it takes from
 * the link that the `import()` has added. Vite's helper adds no link that the page has already.
 */
function repeatLinks(code: string, importer: string): string {
  return code.replace(/import\(['"](\.[^'"]+)\.js['"]\)/g, (call, path: string) => {
    const module = posix.join(posix.dirname(importer), path)
    if (!needed.includes(module)) return call
    const link = `document.querySelector('[${mark}="${posix.basename(module)}"]')`
    return `(globalThis.document?.head?.append(${link}?.cloneNode() ?? ''), ${call})`
  })
}

/** None for a page that does not import Comity, or only by an `import()`. */
function linksOf(entry: Chunk, bundle: Bundle, root: string): HtmlTagDescriptor[] {
  const loaded = withImports([entry], bundle)
  const lazy = [...loaded].flatMap(({ dynamicImports }) => chunksNamed(dynamicImports, bundle))
  const marks = new Map<Chunk, string>()
  for (const module of needed) {
    const isIt = (id: string | null): boolean => id !== null && moduleOf(id) === module
    const chunk = lazy.find((one) => isIt(one.facadeModuleId)) ?? lazy.find((one) => one.moduleIds.some(isIt))
    if (chunk) marks.set(chunk, posix.basename(module))
  }
  return [...withImports([...marks.keys()], bundle)]
    .filter((chunk) => !loaded.has(chunk))
    .map((chunk) => ({
      tag: 'link',
      attrs: {
        rel: 'modulepreload',
        crossorigin: true,
        href: root + encodeURI(chunk.fileName),
        [mark]: marks.get(chunk) ?? false,
      },
      // Behind the page's script. In a page without a head, Vite would put a link for the head before it.
      injectTo: 'body',
    }))
}

/** These chunks, and all that they import statically. */
function withImports(chunks: readonly Chunk[], bundle: Bundle): Set<Chunk> {
  const all = new Set(chunks)
  for (const { imports } of all) for (const chunk of chunksNamed(imports, bundle)) all.add(chunk)
  return all
}

function chunksNamed(names: readonly string[], bundle: Bundle): Chunk[] {
  return names.map((name) => bundle[name]).filter((file) => file?.type === 'chunk')
}

/** The address of the build's folder for a page such as `/admin/index.html`. It ends with a slash. */
function addressOfRoot(base: string, page: string): string {
  return base === './' || base === '' ? `${posix.relative(posix.dirname(page), '/') || '.'}/` : base
}
