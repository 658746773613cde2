/** Builds the apps of `first-visit.ts` as a user does: by Vite's command, from the package. */
import { execFile } from 'node:child_process'
import { copyFileSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { promisify } from 'node:util'
import { root } from '../scripts/tree.js'
import { copyTree } from '../src/command/trees.js'
import { buildPackage } from './apps.js'

const page = '<!doctype html><meta charset="utf-8"><link rel="icon" href="data:,"><script type="module" src="main.ts">'

/** Builds `apps/NAME.ts`, with the plugin `comity/vite` if it `preloads`. Resolves with the build's folder. */
export function buildSmallApp(project: string, name: string, preloads: boolean, hocuspocus?: string): Promise<string> {
  mkdirSync(join(project, 'node_modules'), { recursive: true })
  if (hocuspocus)
    symlinkSync(join(hocuspocus, 'node_modules/@hocuspocus'), join(project, 'node_modules/@hocuspocus'), 'junction')
  copyFileSync(join(root, `bench/apps/${name}.ts`), join(project, 'main.ts'))
  writeFileSync(join(project, 'index.html'), `${page}</script>`)
  const config = `{ plugins: [${preloads ? 'comity()' : ''}], resolve: { dedupe: ['yjs'] } }`
  writeFileSync(join(project, 'vite.config.ts'), `import { comity } from 'comity/vite'\nexport default ${config}`)
  return build(project)
}

/** Builds the plain starter. With `isBare` it has no preloading, and its editor comes with the page's script. */
export function buildStarter(project: string, isBare: boolean): Promise<string> {
  for (const part of ['common', 'plain']) copyTree(join(root, 'starter', part), project)
  writeFileSync(join(project, '.env.production'), 'VITE_SIGNALING=/signal')
  const replace = (file: string, old: string, text: string): void => {
    const source = readFileSync(join(project, file), 'utf8')
    if (!source.includes(old)) throw new Error(`the starter's ${file} no longer has ${old}`)
    writeFileSync(join(project, file), source.replace(old, text))
  }
  if (isBare) {
    replace('vite.config.ts', '    comity({', '    false && comity({')
    replace('src/note.ts', 'type Editor =', "import * as eager from './editor.ts'\ntype Editor =")
    replace('src/note.ts', "open(import('./editor.ts')", 'open(Promise.resolve(eager)')
  }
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
