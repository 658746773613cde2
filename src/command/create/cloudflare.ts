/** What `comity create --cloudflare` changes in an app, beyond the files of `starter/cloudflare`. */
import { randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Manifest } from './manifest.js'

/** The longest name of a Worker, in characters: a label of DNS has 63, and the address of a preview adds nine. */
const nameLengthMax = 54

/** It is no range, since minor releases of wrangler drop old Nodes. */
const wrangler = '4.178.0'

/** Adapts the app's files in `folder`, and returns its manifest with wrangler. */
export function addCloudflare(folder: string, manifest: Manifest): Manifest {
  const edit = (file: string, change: (text: string) => string): void =>
    writeFileSync(join(folder, file), change(readFileSync(join(folder, file), 'utf8')))
  // A deploy replaces the account's Worker of that name, and many folders are called `app`.
  const suffix = `-${randomBytes(3).toString('hex')}`
  const name = manifest.name.slice(0, nameLengthMax - suffix.length).replace(/-$/, '') + suffix
  edit('wrangler.jsonc', (text) => text.replace('my-app', name))
  edit('tsconfig.json', (text) => text.replace('"vite.config.ts"', '$&, "worker.ts"'))
  edit('vite.config.ts', (text) =>
    text
      .replace(
        /\/\/.*\n( *)base: '\.\/'/,
        "// With absolute addresses, a route such as /game/7 finds the scripts.\n$1base: '/'",
      )
      // The Worker is this app's server.
      .replace(/printCommand: [^,]*/, 'printCommand: false'),
  )
  edit('.gitignore', (text) => `.wrangler/\n.dev.vars*\n${text}`)
  return {
    ...manifest,
    scripts: {
      ...manifest.scripts,
      postbuild: 'node headers.js',
      preview: 'npm run build && wrangler dev',
      deploy: 'npm run build && wrangler deploy',
    },
    devDependencies: { ...manifest.devDependencies, wrangler },
    // These packages get their binaries without a script.
    allowScripts: { ...manifest.allowScripts, esbuild: false, sharp: false, workerd: false },
  }
}
