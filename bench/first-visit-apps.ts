/** Builds the apps of `first-visit.ts` and `return.ts` as a user does: by Vite's command, from the package. */
import { execFile } from 'node:child_process'
import { copyFileSync, cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { promisify } from 'node:util'
import { build as bundle } from 'esbuild'
import { buildPackage } from '../scripts/built-library.js'
import { root } from '../scripts/tree.js'

const page = '<!doctype html><meta charset="utf-8"><link rel="icon" href="data:,"><script type="module" src="main.ts">'
const config = `import { comity } from 'comity/vite'
export default { plugins: [comity()], resolve: { dedupe: ['yjs'] } }`

/** Builds `apps/NAME.ts`, which imports the `others` of that folder. Resolves with the build's folder. */
export function buildSmallApp(
  project: string,
  name: string,
  hocuspocus?: string,
  others: string[] = [],
): Promise<string> {
  mkdirSync(join(project, 'node_modules'), { recursive: true })
  if (hocuspocus)
    symlinkSync(join(hocuspocus, 'node_modules/@hocuspocus'), join(project, 'node_modules/@hocuspocus'), 'junction')
  copyFileSync(join(root, `bench/apps/${name}.ts`), join(project, 'main.ts'))
  for (const other of others) copyFileSync(join(root, `bench/apps/${other}.ts`), join(project, `${other}.ts`))
  writeFileSync(join(project, 'index.html'), `${page}</script>`)
  writeFileSync(join(project, 'vite.config.ts'), config)
  return build(project)
}

/** Writes `apps/NAME.ts` into one HTML file that imports the server's `comity.js`. Resolves with that file's folder. */
export async function writeOneFile(project: string, name: string): Promise<string> {
  await buildPackage()
  const entryPoints = [join(root, `bench/apps/${name}.ts`)]
  const { outputFiles } = await bundle({
    entryPoints,
    bundle: true,
    format: 'esm',
    external: ['comity/*'],
    write: false,
  })
  const script = outputFiles[0]?.text.replace(/"comity\/\w+"/g, '"/signal/comity.js"')
  writeFileSync(join(project, 'index.html'), `${page.replace(' src="main.ts"', '')}${script}</script>`)
  return project
}

/** Builds the plain starter. Resolves with the build's folder. */
export function buildStarter(project: string): Promise<string> {
  for (const part of ['common', 'plain']) cpSync(join(root, 'starter', part), project, { recursive: true })
  writeFileSync(join(project, '.env.production'), 'VITE_SIGNALING=/signal')
  return build(project)
}

/** `project` lies below this repository's `node_modules`, and so has its tools. */
async function build(project: string): Promise<string> {
  await buildPackage()
  mkdirSync(join(project, 'node_modules'), { recursive: true })
  symlinkSync(root, join(project, 'node_modules/comity'), 'junction')
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }')
  await promisify(execFile)(process.execPath, [join(root, 'node_modules/vite/bin/vite.js'), 'build'], { cwd: project })
  return join(project, 'dist')
}
