/** Starts `keeper-server.ts` or another server, and asks it for its usage. */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { resolveFlag, root } from '../scripts/tree.js'
import type { Usage } from './usage.js'

export interface KeeperProcess {
  readonly url: string
  ask(message: 'collect' | 'look'): Promise<Usage>
  stop(signal?: NodeJS.Signals): Promise<void>
}

export async function startKeeperProcess(
  directory: string,
  program = 'keeper-server.ts',
  ...more: string[]
): Promise<KeeperProcess> {
  const child = fork(join(root, 'bench', program), [directory, ...more], { execArgv: [resolveFlag, '--expose-gc'] })
  const exited = once(child, 'exit')
  const next = async (): Promise<Usage> => {
    const usage = await Promise.race([once(child, 'message'), exited.then(() => null)])
    if (!usage) throw new Error('the keeper has ended')
    return usage[0]
  }
  return {
    url: (await next()).url,
    ask: (message) => {
      child.send(message)
      return next()
    },
    stop: async (signal) => {
      child.kill(signal)
      await exited
    },
  }
}
