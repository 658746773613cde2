/** A copy of today's checkout in which some files are those of a release. */
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { cp, mkdir, readdir, rm, symlink, writeFile } from 'node:fs/promises'
import { dirname, join, posix } from 'node:path'
import { root } from '../../../scripts/tree.js'
import { checkOut, type Release, releases } from '../builds.js'

/** Not copied from today's checkout. */
const generated = /^(\..*|node_modules|dist|test-results|.*\.tgz)$/

/** The lines that git prints in today's checkout. */
function gitLines(...args: string[]): string[] {
  return execFileSync('git', args, { cwd: root, encoding: 'utf8' }).split('\n').filter(Boolean)
}

/** Resolves with the path of a copy of today's checkout below `folder`, which has the release's files at these paths. */
export async function mixTree(release: Release, paths: readonly string[], folder: string): Promise<string> {
  const [old, tree] = [join(folder, 'release'), join(folder, 'tree')]
  await mkdir(old)
  await checkOut(release, old)
  for (const name of await readdir(root))
    if (!generated.test(name)) await cp(join(root, name), join(tree, name), { recursive: true })
  for (const path of paths) {
    await rm(join(tree, path), { recursive: true, force: true })
    await cp(join(old, path), join(tree, path), { recursive: true })
  }
  await forwardMovedModules(release, tree)
  await symlink(join(root, 'node_modules'), join(tree, 'node_modules'), 'junction')
  return tree
}

/** The release's tests import some private modules from the places that those had then. */
async function forwardMovedModules(release: Release, tree: string): Promise<void> {
  // Commit by commit, since git does not recognize a file that was moved and later rewritten.
  const since = `${releases[release].commit}..HEAD`
  for (const line of gitLines('log', '--format=', '--name-status', '-M', '--diff-filter=R', since, '--', 'src')) {
    const [, from = '', to = ''] = line.split('\t')
    if (!/(?<!\.test|\.d)\.ts$/.test(from) || existsSync(join(tree, from)) || !existsSync(join(tree, to))) continue
    const target = posix.relative(posix.dirname(from), to).replace(/ts$/, 'js')
    await mkdir(dirname(join(tree, from)), { recursive: true })
    await writeFile(join(tree, from), `export * from './${target}'\n`)
  }
}
