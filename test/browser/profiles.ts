/** Browsers with a profile on the disk, which a test quits and starts again. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { BrowserContext } from '@playwright/test'
import { createSignalingServer, type SignalingServer } from '../../src/signaling/index.js'
import { test as base, openTab, type Tab } from './kit.js'

export interface Profile {
  /** The folder in which the browser stores everything. */
  readonly path: string
  /** Opens a tab, and starts the browser if it does not run. */
  open(): Promise<Tab>
  quit(): Promise<void>
}

export const test = base.extend<{ profile: (...args: string[]) => Profile; server: SignalingServer }>({
  profile: async ({ playwright, launchOptions, baseURL }, use) => {
    const folder = mkdtempSync(join(tmpdir(), 'comity-profiles-'))
    const profiles: Profile[] = []
    await use((...args) => {
      const path = join(folder, String(profiles.length))
      let context: BrowserContext | null = null
      const profile = {
        path,
        async open() {
          context ??= await playwright.chromium.launchPersistentContext(path, {
            ...launchOptions,
            args: [...(launchOptions.args ?? []), ...args],
            ...(baseURL && { baseURL }),
          })
          return openTab(context)
        },
        async quit() {
          await context?.close()
          context = null
        },
      }
      profiles.push(profile)
      return profile
    })
    for (const profile of profiles) await profile.quit()
    rmSync(folder, { recursive: true, force: true, maxRetries: 3 })
  },
  // biome-ignore lint/correctness/noEmptyPattern: Playwright reads the fixtures that are needed from the pattern.
  server: async ({}, use) => {
    // It forgets an empty room at once, as any server does over night.
    const limits = { roomLeftMs: 1, roomIdleMs: 1 }
    const server = await createSignalingServer({ port: 0, host: '127.0.0.1', settleMs: 0, limits })
    await use(server)
    await server.close()
  },
})
