/**
 * `npm run examples`: serves the examples to this machine, on $PORT or a free port from 8000 on.
 * The library is built once. The examples are built at each request, so a reload shows an edit.
 * A signaling server on another free port lets other browsers and Node workers join, and has the mailboxes.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { context, type Plugin } from 'esbuild'
import { buildSite } from '../../scripts/site.js'
import { root } from '../../scripts/tree.js'
import { createSignalingServer } from '../../src/signaling/index.js'

const builtLibrary: Plugin = {
  name: 'built-library',
  setup: ({ onResolve }) =>
    onResolve({ filter: /^comity(\/forms)?$/ }, ({ path }) => ({ path: `/${path}/index.js`, external: true })),
}

/** Lets an app run without Vite: its page names a `.ts` file, and its `openRoom` expects the server at `/signal`. */
const inPlaceOfVite: Plugin = {
  name: 'in-place-of-vite',
  setup({ onResolve, onLoad }) {
    const contents = `
      import { openRoom as open } from '/comity/app/index.js'
      export * from '/comity/app/index.js'
      export const openRoom = (name, options) => open(name, { server: SIGNALING_URL, ...options })`
    onResolve({ filter: /^\/comity\// }, ({ path }) => ({ path, external: true }))
    onResolve({ filter: /^comity\/app$/ }, ({ path }) => ({ path, namespace: 'app' }))
    onLoad({ filter: /./, namespace: 'app' }, () => ({ contents }))
    onLoad({ filter: /\.html$/ }, ({ path }) => ({
      contents: readFileSync(path, 'utf8').replace('src="view.ts"', 'src="view.js"'),
      loader: 'copy',
    }))
  },
}

async function serve(port: string | undefined): Promise<void> {
  if (port && !(/^\d+$/.test(port) && Number(port) <= 65_535))
    throw new RangeError(`PORT: expected 0 to 65535, got ${JSON.stringify(port)}`)
  const folder = mkdtempSync(join(tmpdir(), 'comity-examples-'))
  const mailbox = { directory: mkdtempSync(join(tmpdir(), 'comity-mailbox-')) }
  for (const path of [folder, mailbox.directory]) process.on('exit', () => rmSync(path, { recursive: true }))
  await buildSite(join(folder, 'comity'), ['src/index.ts', 'src/app/index.ts', 'src/forms/index.ts'])
  const signaling = await createSignalingServer({ host: '127.0.0.1', port: 0, mailbox })
  const examples = await context({
    absWorkingDir: join(root, 'examples'),
    entryPoints: ['./**/index.html', './**/view.ts', './**/*.css'],
    outdir: folder,
    write: false,
    bundle: true,
    sourcemap: true,
    format: 'esm',
    target: 'es2022',
    define: { SIGNALING_URL: JSON.stringify(signaling.url) },
    plugins: [builtLibrary, inPlaceOfVite],
  })
  const server = await examples.serve({ servedir: folder, host: '127.0.0.1', ...(port && { port: Number(port) }) })
  console.log(`Comity examples: http://127.0.0.1:${server.port}/`)
}

for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit())
await serve(process.env['PORT']).catch((error: Error) => {
  console.error(`comity examples: ${error.message}`)
  process.exit(1)
})
