/** A Chromium behind a cable of its own, inside the closed namespace of `scripts/namespace.ts`. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { chromium, type Page } from '@playwright/test'
import { chromiumArgs } from '../../scripts/chromium.js'
import { assertClosed } from '../../scripts/namespace.js'
import { expect } from '../tools/desk.js'

/** The address of the bridge that joins the cables. The server listens there. */
const hubAddress = '198.51.100.1'

// Before this module adds interfaces of its own.
assertClosed()

function shell(script: string): string {
  return execFileSync('sh', ['-ec', `PATH="$PATH:/usr/sbin:/sbin"\n${script}`], { encoding: 'utf8' })
}

/** The bridge has a MAC address and a port of its own. Otherwise a cut of one cable would take its address or its carrier. */
function createHub(): void {
  shell(`ip link add hub address 02:00:00:00:00:01 type bridge
    ip link add spare0 type veth peer name spare1
    ip link set spare0 master hub up
    ip link set spare1 up
    ip address add ${hubAddress}/24 dev hub
    ip link set hub up`)
}

/** Creates the bridge, and runs `comity serve` there with mailboxes, for `dist` in the folder. Resolves with the app's address. */
export async function serveAtHub(folder: string, comity: string): Promise<string> {
  createHub()
  const serve = ['serve', 'dist', '--host', hubAddress, '--port', '8443', '--mailbox', '.mailbox']
  const env = { ...process.env, XDG_STATE_HOME: join(folder, '.state') }
  const server = spawn(process.execPath, [comity, ...serve], { cwd: folder, env, stdio: ['ignore', 'pipe', 'inherit'] })
  let printed = ''
  server.stdout.on('data', (chunk) => (printed += chunk))
  const origin = `https://${hubAddress}:8443`
  await expect.poll(() => printed, { intervals: [50] }).toContain(origin)
  return `${origin}/`
}

let lastNumber = 1

export class Phone {
  /** The uncaught errors of all phones' pages. */
  static readonly errors: Error[] = []
  /** The page of the present visit. */
  page!: Page
  readonly #folder: string
  readonly #number = ++lastNumber
  readonly #program: string
  readonly #cabled: Promise<void>

  /** The profile is a new folder in `parent`. The phone's processes end with the closed namespace. */
  constructor(parent: string, program: string) {
    this.#program = program
    this.#folder = mkdtempSync(join(parent, 'phone-'))
    this.#cabled = this.#layCable()
  }

  /** Starts the browser, with the profile of earlier visits. */
  async open(url: string): Promise<void> {
    await this.#cabled
    const context = await chromium.launchPersistentContext(join(this.#folder, 'profile'), {
      executablePath: join(this.#folder, 'chromium.sh'),
      env: { ...process.env, CHROMIUM_PATH: this.#program },
      args: [...chromiumArgs, '--no-proxy-server', '--disable-features=WebRtcHideLocalIpsWithMdns'],
      ignoreHTTPSErrors: true,
    })
    this.page = (await context.newPage()).on('pageerror', (error) => Phone.errors.push(error))
    this.page.setDefaultTimeout(120_000)
    await this.page.goto(url)
  }

  /** Drops each packet from now on, also those of WebRTC. The cable keeps its carrier, so the browser does not know. */
  cut(): void {
    shell(`ip link set cable${this.#number} nomaster`)
  }

  mend(): void {
    shell(`ip link set cable${this.#number} master hub`)
  }

  async #layCable(): Promise<void> {
    const holder = spawn('unshare', ['--net', 'sh', '-c', 'echo; exec sleep infinity'])
    await once(holder.stdout, 'data')
    const [cable, inside] = [`cable${this.#number}`, `nsenter --net=/proc/${holder.pid}/ns/net`]
    // The cable gets no IPv6 address. That would come late, and Chromium ends its requests when an address changes.
    shell(`ip link add ${cable} type veth peer name eth0 netns ${holder.pid}
      ip link set ${cable} master hub up
      ${inside} ip link set lo up
      ${inside} ip address add 198.51.100.${this.#number}/24 dev eth0
      ${inside} ip link set eth0 addrgenmode none
      ${inside} ip link set eth0 up
      ${inside} ip route add default via ${hubAddress}`)
    const script = `#!/bin/sh\nexec ${inside} "$CHROMIUM_PATH" "$@"\n`
    writeFileSync(join(this.#folder, 'chromium.sh'), script, { mode: 0o700 })
  }
}
