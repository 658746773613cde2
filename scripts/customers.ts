/** `npm run customers`: builds examples/customers and starts its server. Its data stays below `node_modules/.cache`. */
import { join } from 'node:path'
import process from 'node:process'
import { pathToFileURL } from 'node:url'
import { buildCustomers, customersFolder } from './customers-pages.js'
import { root } from './tree.js'

const folder = join(root, 'node_modules/.cache/comity/customers')
process.env['DATA'] ??= join(folder, 'data')
process.env['PAGES'] = join(folder, 'pages')
await buildCustomers(process.env['PAGES'])
await import(pathToFileURL(join(customersFolder, 'server/main.ts')).href)
