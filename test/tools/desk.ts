/** What a reader of the guide has open: two Chromiums, and terminals that run the guide's commands. */
import { spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { chromium, expect as eager, type Page } from '@playwright/test'
import { chromiumArgs } from '../../scripts/chromium.js'
import { killGroup, npmCommand } from '../../scripts/processes.js'
import { root } from '../../scripts/tree.js'
import { testChromium } from '../chromium.js'
import { plainEnvironment, unlockVite } from './project.js'

/** How long a step may take, ms: a development server's first page on a busy machine. */
const timeout = 120_000

export const expect = eager.configure({ timeout })

export interface Desk {
  /** Each page is in a Chromium of its own. */
  readonly a: Page
  readonly b: Page
  /** Runs npm in the app. Resolves with the first URL on loopback that it prints, a reader of its output, and its end. */
  start(...args: string[]): Promise<{ url: string; output(): string; stop(): void }>
  /** Registers a step for the end. */
  defer(close: () => unknown): void
}

/** The code blocks of a page of the guide, in their order. */
export function samplesOf(page: string): string[] {
  const text = readFileSync(join(root, 'docs/guide', page), 'utf8').replaceAll('\r\n', '\n')
  return [...text.matchAll(/^```\w+\n(.*?)\n```/gms)].map(([, block]) => block ?? '')
}

/** Runs `work` for the app in `folder`, and then closes everything. Rejects if a page had an uncaught error. */
export async function atDesk(folder: string, work: (desk: Desk) => Promise<void>): Promise<void> {
  const closers: (() => unknown)[] = []
  const errors: Error[] = []
  const defer: Desk['defer'] = (close) => void closers.unshift(close)
  const open = async (): Promise<Page> => {
    const browser = await chromium.launch({ executablePath: testChromium(), args: [...chromiumArgs] })
    defer(() => browser.close())
    const context = await browser.newContext({ ignoreHTTPSErrors: true })
    context.setDefaultTimeout(timeout)
    return (await context.newPage()).on('pageerror', (error) => errors.push(error))
  }
  const start: Desk['start'] = async (...args) => {
    const env = { ...plainEnvironment(), XDG_STATE_HOME: join(folder, '.state') }
    const child = spawn(...npmCommand(args), { cwd: folder, env, detached: true })
    const stop = (): void => {
      killGroup(child)
      unlockVite(folder)
    }
    defer(stop)
    let text = ''
    for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', (chunk) => (text += chunk))
    const output = (): string => stripVTControlCharacters(text)
    const address = /\w+:\/\/127\.0\.0\.1:\d+\/?/
    await expect.poll(output).toMatch(address)
    return { url: address.exec(output())?.[0] ?? '', output, stop }
  }
  try {
    await work({ a: await open(), b: await open(), start, defer })
    expect(errors).toEqual([])
  } finally {
    for (const close of closers) await close()
  }
}
