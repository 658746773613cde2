/** The namespaces and files of one lab. No namespace has a link to the machine's network. */
import { type ChildProcess, execFileSync, type SpawnOptions, spawn } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import process from 'node:process'

function ip(args: readonly string[], input = ''): string {
  return execFileSync('ip', args, { encoding: 'utf8', stdio: 'pipe', input })
}

export class Namespace {
  readonly name: string

  constructor(name: string) {
    this.name = name
  }

  /** Runs commands of `ip`, such as `link set lo up`. */
  ip(...commands: string[]): void {
    ip(['-n', this.name, '-batch', '-'], `${commands.join('\n')}\n`)
  }

  /** Runs a program to its end and returns its output. Throws if it fails. */
  run(...command: string[]): string {
    return ip(['netns', 'exec', this.name, ...command])
  }

  /** Starts a program, which ends with the lab at the latest. */
  start(command: readonly string[], options: SpawnOptions): ChildProcess {
    return spawn('ip', ['netns', 'exec', this.name, ...command], options)
  }
}

export class Sandbox {
  readonly folder = mkdtempSync(join(tmpdir(), 'comity-lab-'))
  readonly #names: string[] = []

  /** Writes a file below the lab's folder and returns its path. */
  write(name: string, content: string | Uint8Array, mode = 0o600): string {
    const path = join(this.folder, name)
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, content, { mode })
    return path
  }

  namespace(label: string): Namespace {
    const namespace = new Namespace(`comity-lab-${process.pid}-${label}`)
    ip(['netns', 'add', namespace.name])
    this.#names.push(namespace.name)
    namespace.run('sysctl', '-qew', 'net.ipv4.ip_forward=1', 'net.ipv6.conf.default.disable_ipv6=1')
    namespace.ip('link set lo up')
    return namespace
  }

  /** Ends the processes in the namespaces, all of which the lab has started, and removes everything. */
  remove(): void {
    for (const name of this.#names.splice(0)) {
      for (const pid of ip(['netns', 'pids', name]).match(/\d+/g) ?? []) {
        try {
          process.kill(Number(pid), 'SIGKILL')
        } catch {
          // It ended with its parent.
        }
      }
      ip(['netns', 'delete', name])
    }
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 5 })
  }
}
