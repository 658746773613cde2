/** README's lines in the real templates of `npm create vite`, whose builds also run `tsc`. */
import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { pack } from './pack.js'
import { Project } from './project.js'
import { engines, readmeConfig, readmeLines, shareAtEachServer } from './readme-app.js'
import type { Tool } from './table.js'

export function createVite(version: string, template: 'vanilla-ts' | 'react-ts'): Tool {
  return {
    packages: [`create-vite@${version}`],
    async check(project) {
      const app = new Project(project.folder)
      try {
        for (const name of readdirSync(app.folder)) rmSync(join(app.folder, name), { recursive: true })
        const folder = app.folder.slice(project.folder.length + 1)
        await project.run(project.own('create-vite'), folder, '--template', template, '--no-interactive')
        await app.install((await pack(project.folder)).tarball)
        addLines(app, template)
        for (const engine of engines) await shareAtEachServer(app, engine)
      } finally {
        await app.remove()
      }
    },
  }
}

function addLines(app: Project, template: string): void {
  const main = template === 'react-ts' ? 'src/main.tsx' : 'src/main.ts'
  app.write(main, readmeLines() + app.read(main))
  // Only React's template has a config, which keeps its own plugin.
  const withReact = () =>
    `import { comity } from 'comity/vite'\n${app.read('vite.config.ts').replace('[react()]', '[react(), comity()]')}`
  app.write('vite.config.ts', template === 'react-ts' ? withReact() : readmeConfig())
}
