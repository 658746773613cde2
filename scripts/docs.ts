/** `npm run docs` builds the site and serves it. `npm run build:docs` only builds it. */
import process from 'node:process'
import { buildDocs, SiteBuildError } from '../site/build.js'
import { outFolder } from '../site/folders.js'
import { serveDocs } from '../site/serve.js'
import { readOptions, UsageError } from './command-line.js'

/** The site's port. It is apart from Vite's 5173 and 4173, where an app or the demo may have left a service worker. */
const port = 4280

const usage = `npm run docs                         builds the site, and serves it to this machine
npm run build:docs [-- --base PATH]  writes it to site/dist, for a static host

--base PATH  the folder of the site on its host, such as /comity/. Default: /`
const { values } = readOptions({ usage, options: { base: { type: 'string' }, serve: { type: 'boolean' } } })

/** The path with a slash at both ends. */
function baseOf(path: string): string {
  const names = path.split('/').filter(Boolean)
  if (names.every((name) => /^(?!\.+$)[\w.~-]+$/.test(name))) return ['', ...names, ''].join('/')
  throw new UsageError(`--base is a path of letters, digits and _.~- such as /comity/, not ${JSON.stringify(path)}`)
}

try {
  const base = baseOf(values.base ?? '/')
  buildDocs(base)
  if (values.serve) console.log(`The site is at ${(await serveDocs(base, port)).url} until you press Ctrl+C.`)
  else console.log(`The site is in ${outFolder}. Serve it at ${base} on a host with https.`)
} catch (error) {
  if (!(error instanceof UsageError || error instanceof SiteBuildError)) throw error
  console.error(`docs: ${error.message}`)
  process.exitCode = error instanceof UsageError ? 2 : 1
}
