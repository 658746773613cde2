/** A Chromium behind a cable of its own, inside the closed namespace of `scripts/namespace.ts`. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { chromium, type Page } from '@playwright/test'
import { chromiumArgs, ensureChromium } from '../../scripts/chromium.js'
import { assertClosed } from '../../scripts/namespace.js'
import { stoppable } from '../browser/stoppable.js'
import { expect } from '../tools/desk.js'

/** The address of the bridge that joins the cables. The server listens there. */
export const hubAddress = '198.51.100.1'

// Before this module adds interfaces of its own.
assertClosed()

function shell(script: string): void {
  execFileSync('sh', ['-ec', `PATH="$PATH:/usr/sbin:/sbin"\n${script}`])
}

export function createHub(): void {
  shell(`ip link add hub type bridge; ip address add ${hubAddress}/24 dev hub; ip link set hub up`)
}

let lastNumber = 1

export class Phone {
  /** The uncaught errors of all phones' pages. */
  static readonly errors: Error[] = []
  /** The page of the present visit. */
  page!: Page
  readonly #folder: string
  readonly #number = ++lastNumber
  readonly #cabled: Promise<void>

  /** The profile is a new folder in `parent`. The phone's processes end with the closed namespace. */
  constructor(parent: string) {
    this.#folder = mkdtempSync(join(parent, 'phone-'))
    this.#cabled = this.#layCable()
  }

  /** Starts the browser, with the profile of earlier visits. */
  async open(url: string): Promise<void> {
    await this.#cabled
    const context = await chromium.launchPersistentContext(join(this.#folder, 'profile'), {
      executablePath: join(this.#folder, 'chromium.sh'),
      env: { ...process.env, CHROMIUM_PATH: ensureChromium().path },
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

  /** SIGKILL for the whole browser. */
  async kill(): Promise<void> {
    await (await stoppable(this.page.context())).kill()
  }

  press(name: string): Promise<void> {
    return this.page.getByRole('button', { name }).click()
  }

  sees(text: string): Promise<void> {
    return expect(this.page.locator('body')).toContainText(text)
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
