import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { root } from '../../scripts/tree.js'
import { run } from './project.js'

/**
 * Commits the working tree, as it is and without what `.gitignore` names, to a new repository in `folder`. Gives what
 * `npm install` takes for it.
 */
export async function commitWorkingTree(folder: string): Promise<string> {
  const repository = join(folder, 'comity.git')
  const git = async (...args: readonly string[]): Promise<void> => {
    const { status, text } = await run(root, 'git', ['--git-dir', repository, '--work-tree', root, ...args])
    if (status !== 0) throw new Error(`git ${args.join(' ')} failed:\n${text}`)
  }
  await git('init', '--quiet')
  await git('add', '--all')
  const author = ['-c', 'user.name=Comity', '-c', 'user.email=comity@localhost', '-c', 'commit.gpgsign=false']
  await git(...author, 'commit', '--quiet', '--message', 'The working tree')
  return `git+${pathToFileURL(repository).href}`
}
