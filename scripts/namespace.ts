/** A Linux network namespace with no way out, for programs that would call their makers. It needs no root. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { networkInterfaces } from 'node:os'
import process from 'node:process'
import { root } from './tree.js'

/** Chromium is offline with loopback alone. So the namespace gets a cable, with both ends inside. */
const setUp = `PATH="$PATH:/usr/sbin:/sbin"
ip link set lo up
ip link add closed0 type veth peer name closed1
ip address add 192.0.2.1/24 dev closed0
ip link set closed0 up
ip link set closed1 up
ip route add default dev closed0
exec "$@"`

/** With process ids of its own, the namespace ends all that its program has started. */
const unshareArgs = ['--map-root-user', '--net', '--pid', '--mount-proc', '--kill-child', 'sh', '-ec', setUp, 'sh']

/** Null if this machine can make the namespace. */
export function whyNoNamespace(): string | null {
  if (process.platform !== 'linux') return 'a network namespace needs Linux'
  const { status, stderr, error } = spawnSync('unshare', [...unshareArgs, 'true'], { encoding: 'utf8' })
  return status === 0 ? null : `unshare and ip make no network namespace: ${error?.message ?? stderr.trim()}`
}

/** Runs Node with `args` in a new namespace, and passes its output on. Resolves with its exit code. `signal` kills it. */
export async function runClosed(
  args: readonly string[],
  env: NodeJS.ProcessEnv,
  signal?: AbortSignal,
): Promise<number | null> {
  const child = spawn('unshare', [...unshareArgs, process.execPath, ...args], {
    cwd: root,
    env,
    signal,
    killSignal: 'SIGKILL',
    stdio: ['ignore', 'inherit', 'inherit'],
  })
  await once(child, 'exit')
  return child.exitCode
}

/** Throws unless this process runs in such a namespace. */
export function assertClosed(): void {
  const others = Object.keys(networkInterfaces()).filter((name) => !/^(lo|closed[01])$/.test(name))
  if (others.length > 0) throw new Error(`expected a closed network namespace, found the interfaces ${others}`)
}
