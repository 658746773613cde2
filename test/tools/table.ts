/** The tools that the package has to work in, each with its version and the few lines of configuration that it needs. */

import { createVite } from './create-vite.js'
import { nextGuide, svelteKitGuide } from './frameworks.js'
import { notes } from './notes.js'
import { firefoxes } from './platforms/firefox.js'
import { installers } from './platforms/installers.js'
import { runtime } from './platforms/runtimes.js'
import type { Project } from './project.js'
import { ours } from './project.js'
import { nextApp, react18 } from './react.js'
import { shareAtEachServer, writeApp } from './readme-app.js'
import { site } from './site.js'
import { react18Board, reactStarter, starter } from './starter.js'
import { jest, vitest } from './test-runners.js'
import { compileDeclared, compilePage, compileServer, resolutions } from './types.js'

export interface Tool {
  /** Beside Comity itself: names with exact versions, from npm. */
  readonly packages: readonly string[]
  /** Installs Comity from git instead of from the tarball. */
  readonly fromGit?: boolean
  /** Writes files that the installation reads. */
  prepare?(project: Project): void
  /** Builds or serves the app of `app/`, in one way after the other, and has two browsers share a lock at each address. */
  check(project: Project, share: (url: string) => Promise<void>): Promise<void>
}

function vite(version: string): Tool {
  return {
    packages: [`vite@${version}`],
    async check(project, share) {
      await share(await project.viteDev(project.own('vite')))
      await project.run(project.own('vite'), 'build')
      await share(await project.serve('dist'))
    },
  }
}

function typescript(version: string, ...names: readonly (keyof typeof resolutions)[]): Tool {
  return {
    packages: [`typescript@${version}`],
    async check(project) {
      for (const name of names) await compilePage(project, project.own('tsc'), resolutions[name])
      await compileDeclared(project, project.own('tsc'))
      await compileServer(project, project.own('tsc'))
    },
  }
}

/** For tools that write a script and leave the page to the user. Not a module: that is how they are loaded by default. */
function writePage(project: Project, folder: string, script = 'main.js'): void {
  const page = project.read('index.html')
  project.write(`${folder}/index.html`, page.replace('type="module" src="./main.js"', `defer src="./${script}"`))
}

const nextPage = `import { useEffect } from 'react'

export default function Page() {
  useEffect(() => {
    import('../main.js')
  }, [])
  return null
}
`

const importMap = {
  comity: './node_modules/comity/dist/index.js',
  comlink: './node_modules/comlink/dist/esm/comlink.mjs',
}

export const tools = {
  vite5: vite('5.4.21'),
  vite6: vite('6.4.6'),
  vite7: vite('7.3.8'),
  vite8: vite('8.4.4'),
  'vite6-plugin': { packages: ['vite@6.4.6'], prepare: writeApp, check: (app) => shareAtEachServer(app, 'Chromium') },
  'create-vite': createVite('9.4.1', 'vanilla-ts'),
  'create-vite-react': createVite('9.4.1', 'react-ts'),
  git: { ...vite('5.4.21'), fromGit: true },
  webpack: {
    packages: ['webpack@5.113.0', 'webpack-cli@7.3.3'],
    async check(project, share) {
      await project.run(project.own('webpack'), './main.js', '--mode', 'production')
      writePage(project, 'dist')
      await share(await project.serve('dist'))
    },
  },
  rspack: {
    packages: ['@rspack/core@2.3.7', '@rspack/cli@2.3.7'],
    async check(project, share) {
      await project.run(project.own('rspack'), 'build', '--entry', './main.js', '--mode', 'production')
      writePage(project, 'dist')
      await share(await project.serve('dist'))
    },
  },
  rollup: {
    packages: ['rollup@4.71.1', '@rollup/plugin-node-resolve@16.1.0'],
    async check(project, share) {
      const plugins = ['--plugin', 'node-resolve']
      await project.run(project.own('rollup'), 'main.js', '--dir', 'dist', ...plugins)
      project.write('dist/index.html', project.read('index.html'))
      await share(await project.serve('dist'))
    },
  },
  parcel: {
    // Parcel reads package.json with a parser that takes no newer @lezer/lr.
    packages: ['parcel@2.16.4', '@lezer/lr@1.4.10'],
    async check(project, share) {
      await project.run(project.own('parcel'), 'build', 'index.html')
      await share(await project.serve('dist'))
    },
  },
  next: {
    packages: ['next@16.5.2', 'react@19.3.1', 'react-dom@19.3.1'],
    async check(project, share) {
      project.write('next.config.js', `export default { output: 'export' }\n`)
      project.write('pages/index.js', nextPage)
      await project.run(project.own('next'), 'build')
      await share(await project.serve('out'))
    },
  },
  'import-map': {
    packages: [],
    async check(project, share) {
      const map = `<script type="importmap">${JSON.stringify({ imports: importMap })}</script>`
      project.write('index.html', project.read('index.html').replace('</head>', `${map}</head>`))
      await share(await project.serve('.'))
    },
  },
  'classic-script': {
    packages: [],
    async check(project, share) {
      await project.run(ours('esbuild'), 'main.js', '--bundle', '--format=iife', '--outdir=dist')
      writePage(project, 'dist')
      await share(await project.serve('dist'))
    },
  },
  react18,
  'next-app': nextApp,
  jest29: jest('29.7.0'),
  jest30: jest('30.5.2'),
  vitest,
  notes,
  site,
  starter,
  'starter-react': reactStarter,
  'board-react-18': react18Board,
  'sveltekit-guide': svelteKitGuide,
  'next-guide': nextGuide,
  'typescript5.6': typescript('5.6.3', 'nodenext', 'bundler', 'node10'),
  'typescript5.7': typescript('5.7.3', 'nodenext', 'bundler'),
  'typescript5.8': typescript('5.8.3', 'nodenext', 'bundler'),
  'typescript5.9': typescript('5.9.3', 'nodenext', 'bundler', 'node10'),
  typescript6: typescript('6.0.3', 'nodenext', 'bundler'),
  typescript7: typescript('7.1.2', 'nodenext', 'bundler'),
  node26: runtime('nodejs=26', 'node'),
  bun: runtime('bun=1.3', 'bun'),
  deno: runtime('deno=2.8', 'deno', 'run', '--allow-all'),
  ...firefoxes,
  ...installers,
} satisfies Readonly<Record<string, Tool>>
