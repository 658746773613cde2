/** A team's app with each release of npm and with pnpm, and on its way to a server. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import process from 'node:process'
import { root } from '../../../scripts/tree.js'
import { expect } from '../desk.js'
import { type Project, run } from '../project.js'
import type { Tool } from '../table.js'
import { inOffice } from '../team/office.js'
import { createDocument, shows, signUp, write } from '../team/people.js'
import { fromConda } from './conda.js'

const npms = {
  11: 'npm11@npm:npm@11.19.1',
  12: 'npm12@npm:npm@12.2.3',
}
type Npm = keyof typeof npms

export const installers = {
  'team-npm11': withNpm(11),
  'team-npm12': withNpm(12),
  'team-pnpm10': withPnpm('10.34.10'),
  'team-pnpm12': withPnpm('12.31.0'),
  'team-ship': { packages: [npms[11], npms[12]], check: ship },
} satisfies Record<string, Tool>

/** `npm ci` runs other scripts than the `npm install` of `create`. */
function withNpm(npm: Npm): Tool {
  return {
    packages: [npms[npm]],
    async check(project) {
      const path = await barePath(project, npm)
      const app = await createApp(project, path)
      await shell(app, path, 'npm ci --no-audit && npm run build')
      await useApp(app, path)
    },
  }
}

function withPnpm(version: string): Tool {
  return {
    packages: [npms[12], `pnpm@${version}`],
    prepare: (project) => project.write('.npmrc', 'allow-scripts=pnpm\n'),
    async check(project) {
      const path = await barePath(project, 12)
      symlinkSync(join(project.folder, 'node_modules/.bin/pnpm'), join(path, 'pnpm'))
      const app = await createApp(project, path)
      rmSync(join(app, 'node_modules'), { recursive: true })
      await shell(app, path, 'pnpm install')
      // pnpm's scripts in node_modules/.bin call sed and other programs of the system.
      await shell(app, withSystem(path), 'pnpm run build')
      await useApp(app, path)
    },
  }
}

async function ship(project: Project): Promise<void> {
  const laptop = await barePath(project, 12)
  const server = await barePath(project, 11)
  const app = await createApp(project, laptop)
  rmSync(join(app, 'node_modules'), { recursive: true })
  const steps = /^ +(npm .*?npm run build)/ms.exec(readFileSync(join(root, 'docs/servers/ship.md'), 'utf8'))?.[1]
  await shell(app, server, String(steps))
  await useApp(app, server)
}

/** A folder for PATH that has Node, npm and a shell, and neither Python nor a compiler. */
async function barePath(project: Project, npm: Npm): Promise<string> {
  const path = mkdtempSync(join(project.folder, 'bin-'))
  symlinkSync(join(await fromConda(project, 'nodejs=26'), 'node'), join(path, 'node'))
  symlinkSync(join(project.folder, `node_modules/npm${npm}/bin/npm-cli.js`), join(path, 'npm'))
  symlinkSync('/bin/sh', join(path, 'sh'))
  return path
}

function withSystem(path: string): string {
  return path + delimiter + process.env['PATH']
}

/** Returns the app's folder. It lies outside the project, so that it cannot load the project's packages. */
async function createApp(project: Project, path: string): Promise<string> {
  const app = `${project.folder} team`
  mkdirSync(app)
  expect(await shell(app, path, `node "${project.own('comity')}" create . --team`)).toContain('The app is ready')
  return app
}

/** Resolves with the output. Rejects if the line fails, or warns of install scripts. */
async function shell(folder: string, path: string, line: string): Promise<string> {
  const { status, text } = await run(folder, 'env', [`PATH=${path}`, 'sh', '-c', line])
  if (status !== 0 || /allowScripts|Ignored build scripts/.test(text)) throw new Error(`${line} failed:\n${text}`)
  return text
}

function useApp(app: string, path: string): Promise<void> {
  return inOffice(app, async ({ start, open }) => {
    await start('start', { PATH: path })
    const ann = await open('ann', '/')
    await signUp(ann, 'Ann')
    await createDocument(ann, 'First steps')
    await write(ann, 'It runs.')
    await shows(ann, 'Saved on the server')
  })
}
