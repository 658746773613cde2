/** The starter as a user gets it: from the checkout and from the tarball, with its packages from npm. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../scripts/tree.js'
import { playBoardAtDesk } from '../package/board.js'
import { useStarter } from '../package/starter-app.js'
import { followTutorial } from '../package/tutorial.js'
import { expect } from './desk.js'
import { Project, run } from './project.js'
import type { Tool } from './table.js'

export const starter: Tool = {
  packages: [],
  async check(app) {
    rmSync(app.folder, { recursive: true })
    expect(await run(root, 'npm', ['run', 'create', '--', app.folder])).toMatchObject({ status: 0 })
    await useStarter(app)
    await followTutorial(app)
  },
}

/** The tutorial runs in a clone of the app, after the app and the Comity that made it are gone. */
export const reactStarter: Tool = {
  packages: [],
  async check(project) {
    const name = "Ada's $app"
    await project.run(project.own('comity'), 'create', name, '--react')
    const git = (...args: string[]): Promise<void> => project.run('git', '-C', name, ...args)
    await git('init')
    await git('add', '.')
    await git('-c', 'user.name=Ada', '-c', 'user.email=ada@localhost', 'commit', '--no-gpg-sign', '-m', 'Start')
    const clone = new Project(join(project.folder, '..'))
    try {
      rmSync(clone.folder, { recursive: true })
      await git('clone', '.', clone.folder)
      await project.remove()
      await clone.run('npm', 'ci', '--prefer-offline', '--no-audit')
      const { packages } = JSON.parse(clone.read('package-lock.json'))
      expect(packages['node_modules/comity'].resolved).toMatch(/^file:vendor\//)
      await useStarter(clone)
      await followTutorial(clone)
    } finally {
      await clone.remove()
    }
  },
}

/** The stories of `test/package/board.ts`, with the oldest major version of React that the hooks support. */
export const react18Board: Tool = {
  packages: [],
  async check(project) {
    const app = new Project(project.folder)
    rmSync(app.folder, { recursive: true })
    await project.run(project.own('comity'), 'create', app.folder, '--react')
    await app.install('react@18.3.1', 'react-dom@18.3.1')
    await playBoardAtDesk(app)
  },
}
