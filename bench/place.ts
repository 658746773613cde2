/**
 * Where the tabs of a room are: in one browser, or each in a browser of its own with a signaling
 * server between them.
 */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { type BrowserContext, chromium } from '@playwright/test'
import { chromiumArgs } from '../scripts/chromium.js'
import { createSignalingServer } from '../src/signaling/index.js'
import { Chromium } from '../test/browser-chaos/chromium.js'
import type { Release } from '../test/released/builds.js'
import type { PlaceName } from './arguments.js'
import type { PageJoinOptions } from './page/protocol.js'
import { within } from './waiting.js'

export interface Place {
  readonly id: PlaceName
  /** Tab number n opens in context number n, modulo their count. */
  readonly contexts: readonly BrowserContext[]
  readonly joinOptions: PageJoinOptions
  readonly url: string
  /** The release that the pages run, or null for today's code. */
  readonly release: Release | null
  close(): Promise<void>
}

export interface PlaceOptions {
  readonly id: Place['id']
  readonly executablePath: string
  readonly url: string
  /** The folder of the profiles. Without a profile, Playwright keeps IndexedDB in memory. */
  readonly folder: string
  /**
   * Starts the browsers without Playwright, which keeps every page visible. Background tabs are
   * then hidden and throttled, and pages can be frozen.
   */
  readonly plain?: boolean
  /** The release that the pages at `url` run. */
  readonly release?: Release | null
}

/** Starts each browser as a process with its own profile on disk. */
export async function openPlace(options: PlaceOptions): Promise<Place> {
  const { id, executablePath, url, folder, plain = false, release = null } = options
  const contexts: BrowserContext[] = []
  const processes: Chromium[] = []
  const signaling =
    id === 'three-browsers' ? await createSignalingServer({ port: 0, host: '127.0.0.1', settleMs: 0 }) : null
  const close = async () => {
    if (plain) await Promise.all(processes.map((chromium) => chromium.kill()))
    else await Promise.all(contexts.map((one) => within(15_000, 'closing a browser', one.close()).catch(() => {})))
    await signaling?.close()
  }
  try {
    for (let i = 0; i < (id === 'one-browser' ? 1 : 3); i += 1) {
      const profile = join(folder, release ?? 'present', `${id}-${plain ? 'plain-' : ''}${i}`)
      mkdirSync(profile, { recursive: true })
      if (plain) {
        const started = await Chromium.start(executablePath, profile)
        processes.push(started)
        contexts.push(started.context)
      } else {
        contexts.push(await chromium.launchPersistentContext(profile, { executablePath, args: [...chromiumArgs] }))
      }
    }
  } catch (error) {
    await close()
    throw error
  }
  return { id, contexts, joinOptions: signaling ? { signaling: signaling.url } : {}, url, release, close }
}
