// npm runs this after `npm install` and `npm ci` in this folder, before `npm pack` and `npm publish`, and when another
// project installs the package from git. Git holds no build, so this makes it.
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { createRequire } from 'node:module'
import process from 'node:process'
import { fileURLToPath } from 'node:url'

const root = fileURLToPath(new URL('..', import.meta.url))

/** @param {string | undefined} command what npm was asked to do, as in `npm ci` */
function needsBuild(command) {
  // A checkout runs from its sources. For a git dependency npm says `install` here, even if the project that has it says `ci`.
  if (command === 'ci') return false
  if (command === 'publish' || command === 'pack') return true
  return !existsSync(`${root}dist/index.js`)
}

function hasBuildTools() {
  try {
    createRequire(import.meta.url).resolve('esbuild')
    return true
  } catch {
    return false
  }
}

if (needsBuild(process.env.npm_command)) {
  if (hasBuildTools()) {
    const build = ['--import=./scripts/resolve.ts', 'scripts/build.ts', '--unchecked']
    process.exitCode = spawnSync(process.execPath, build, { cwd: root, stdio: 'inherit' }).status ?? 1
  } else {
    console.error(
      'comity: the package is built when it is installed, and that needs its devDependencies: npm install --include=dev. ' +
        'With --ignore-scripts it is installed without a build.',
    )
    process.exitCode = 1
  }
}
