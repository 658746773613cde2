/** A Vite project without the starter, for the samples of the manual. Nothing is downloaded. */
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Page } from '@playwright/test'
import { root } from '../../scripts/tree.js'
import { blockOf } from '../recipes/blocks.js'
import { pack } from '../tools/pack.js'
import type { Project } from '../tools/project.js'
import { linkTools } from './offline-starter.js'

/** The options of create-vite's templates for TypeScript. */
const compilerOptions = {
  target: 'ES2022',
  lib: ['ES2022', 'DOM', 'DOM.Iterable'],
  module: 'ESNext',
  moduleResolution: 'bundler',
  moduleDetection: 'force',
  jsx: 'react-jsx',
  types: ['vite/client'],
  allowImportingTsExtensions: true,
  verbatimModuleSyntax: true,
  erasableSyntaxOnly: true,
  skipLibCheck: true,
  noEmit: true,
  strict: true,
  noUnusedLocals: true,
  noUnusedParameters: true,
  noFallthroughCasesInSwitch: true,
}

/** Gives `app` the packed Comity and the packages of this repository, in much less time than npm needs. */
export async function unpackInto(app: Project): Promise<void> {
  const { tarball } = await pack(app.folder)
  mkdirSync(join(app.folder, 'node_modules/comity'), { recursive: true })
  await app.run('tar', '-xzf', tarball, '--strip-components=1', '-C', 'node_modules/comity')
  linkTools(app)
}

/** Gives `app` the packed Comity, and the README's `vite.config.ts`. Its page runs `src/main.tsx`, which the test writes. */
export async function makePlainApp(app: Project): Promise<void> {
  await unpackInto(app)
  app.write('package.json', JSON.stringify({ name: 'plain', private: true, type: 'module', scripts: { dev: 'vite' } }))
  app.write('tsconfig.json', JSON.stringify({ compilerOptions, include: ['src'] }))
  app.write('vite.config.ts', blockOf('README.md', 'comity/vite').text)
  app.write('index.html', '<!doctype html><body><script type="module" src="/src/main.tsx"></script></body>')
}

/** Copies the example rock-paper-scissors into `app`. `main` is the path of the file that then runs the game. */
export function copyBarrierGame(app: Project, main: string): void {
  for (const file of ['rules.ts', 'game.ts', 'view.ts'])
    app.write(`src/example/${file}`, readFileSync(join(root, 'examples/rock-paper-scissors', file), 'utf8'))
  app.write(main, "import './example/view.ts'\n")
}

/** Answers the bar's question as a person who is new to the room. */
export async function enterAs(page: Page, name: string): Promise<void> {
  const field = page.getByLabel('Your name')
  await field.fill(name)
  await page.getByRole('button', { name: 'Join', exact: true }).click()
  await field.waitFor({ state: 'hidden' })
}
