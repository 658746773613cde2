/**
 * Lets Node run the repository's TypeScript: `node --import ./scripts/resolve.ts FILE.ts`. Node strips the types itself.
 * This hook only finds the source of an import that ends in `.js`, and of `comity` and its entries.
 */
import { existsSync } from 'node:fs'
import { enableCompileCache, registerHooks } from 'node:module'
import { fileURLToPath } from 'node:url'

const root = new URL('../', import.meta.url)

// The cache also has the modules without their types, so a program's next start strips none.
enableCompileCache(fileURLToPath(new URL('node_modules/.cache/comity/compiled', root)))

registerHooks({
  resolve(specifier, context, next) {
    const { parentURL } = context
    if (!parentURL?.startsWith(root.href) || !parentURL.endsWith('.ts')) return next(specifier, context)
    const entry = /^comity(\/\w+)?$/.exec(specifier)
    if (entry) return next(new URL(`src${entry[1] ?? ''}/index.ts`, root).href, context)
    if (!/^\..*\.js$/.test(specifier)) return next(specifier, context)
    const source = new URL(specifier.replace(/js$/, 'ts'), parentURL)
    return next(existsSync(source) ? source.href : specifier, context)
  },
})
