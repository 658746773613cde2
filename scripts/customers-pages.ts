/** Builds the pages of examples/customers with the library of this checkout. */
import { join } from 'node:path'
import { build, type InlineConfig, mergeConfig, normalizePath } from 'vite'
import { buildPackage } from './built-library.js'
import { root } from './tree.js'

export const customersFolder = join(root, 'examples/customers')

/** Writes the production build into `outDir`. `more` adds to the example's own configuration. */
export async function buildCustomers(outDir: string, more: InlineConfig = {}): Promise<void> {
  const alias = [{ find: /^comity((?:\/\w+)*)$/, replacement: `${normalizePath(await buildPackage())}$1/index.js` }]
  const config: InlineConfig = {
    root: customersFolder,
    configLoader: 'native',
    logLevel: 'warn',
    resolve: { alias },
    build: { outDir, emptyOutDir: true, reportCompressedSize: false },
  }
  await build(mergeConfig(config, more))
}
