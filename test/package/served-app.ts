/** A built app with its server and a Chromium, for all tests of one file. */
import { join } from 'node:path'
import { type Browser, type BrowserContext, type BrowserContextOptions, chromium } from '@playwright/test'
import { afterAll, beforeAll, expect, onTestFinished } from 'vitest'
import { chromiumArgs } from '../../scripts/chromium.js'
import { freePort } from '../../scripts/port.js'
import { testChromium } from '../chromium.js'
import { ours, Project } from '../tools/project.js'
import { makePlainApp } from './plain-app.js'

const launchOptions = () => ({ executablePath: testChromium(), args: [...chromiumArgs] })

export interface ServedApp {
  /** Known once the tests run. */
  url: string
  /** A browser with a storage of its own, for one test. Its pages may have no uncaught error. */
  newBrowser(options?: BrowserContextOptions): Promise<BrowserContext>
  /** Starts a Chromium of its own on that profile, for one test. */
  startBrowser(profile: string): Promise<BrowserContext>
}

/** Builds what `write` has put into a plain project, and serves it as the manual's page on deploys does. */
export function serveApp(write: (app: Project) => void): ServedApp {
  let app: Project
  let browser: Browser
  const served: ServedApp = {
    url: '',
    async newBrowser(options) {
      const context = await browser.newContext(options)
      const errors: string[] = []
      context.setDefaultTimeout(60_000)
      context.on('weberror', (error) => errors.push(String(error.error())))
      onTestFinished(async () => {
        await context.close()
        expect(errors).toEqual([])
      })
      return context
    },
    async startBrowser(profile) {
      const context = await chromium.launchPersistentContext(join(app.folder, 'profiles', profile), launchOptions())
      context.setDefaultTimeout(60_000)
      onTestFinished(() => context.close())
      return context
    },
  }
  beforeAll(async () => {
    app = new Project()
    await makePlainApp(app)
    write(app)
    await app.run(ours('vite'), 'build')
    const port = String(await freePort())
    const serve = ['serve', 'dist', '--http', '--host', '127.0.0.1', '--port', port]
    const program = join(app.folder, 'node_modules/comity/dist/command/bin.js')
    served.url = await app.start(program, serve, `http://127.0.0.1:${port}/`)
    browser = await chromium.launch(launchOptions())
  })
  afterAll(async () => {
    await browser?.close()
    await app?.remove()
  })
  return served
}
