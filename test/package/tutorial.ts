/**
 * Follows docs/guide/tutorial.md from its second step on, in an app that `comity create` has made. Servers listen on
 * free ports of loopback. `COMITY_SHOTS=FOLDER` saves what the reader sees.
 */
import { join } from 'node:path'
import process from 'node:process'
import type { Page } from '@playwright/test'
import { freePort } from '../../scripts/port.js'
import { atDesk, type Desk, expect, samplesOf } from '../tools/desk.js'
import type { Project } from '../tools/project.js'
import { openVersions, statusOf } from './bar.js'
import { comityOf } from './offline-starter.js'
import { enterAs } from './plain-app.js'
import { mainOf } from './starter-app.js'

const [create, form = '', lock = '', check = '', offline = '', preview, options = '', serve = '', ...more] =
  samplesOf('tutorial.md')

const shows = (page: Page, text: string) => expect(page.locator('main')).toContainText(text)
const buttonOf = (page: Page, name: string) => page.locator('main').getByRole('button', { name })
const topicOf = (page: Page) => page.getByRole('textbox', { name: 'Topic' })
const address = (port: number) => ['--host', '127.0.0.1', '--port', String(port)]

/** Works for both templates. */
export async function followTutorial(app: Project): Promise<void> {
  expect([create, preview, serve, more]).toEqual([
    'npx --package ./comity-VERSION.tgz comity create my-app\ncd my-app\nnpm run dev',
    'npm run build\nnpm run preview',
    samplesOf('deployment.md')[0],
    [],
  ])
  await atDesk(app.folder, async (desk) => {
    await meet(desk, app)
    await workOffline(desk, app)
    await deploy(desk, app)
  })
}

function append(app: Project, sample: string): void {
  app.write(mainOf(app), `${app.read(mainOf(app))}\n${sample}\n`)
}

/** The steps in the development server, which reloads both pages after each change. */
async function meet({ a, b, start }: Desk, app: Project): Promise<void> {
  app.write(mainOf(app), `${form}\n`)
  await a.goto((await start('run', 'dev', '--', ...address(await freePort()))).url)
  await enterAs(a, 'Ada')
  await a.getByRole('button', { name: 'Invite' }).click()
  await b.goto(await a.getByLabel('Invite link', { exact: true }).inputValue())
  await enterAs(b, 'Ben')
  await topicOf(a).fill('Release')
  await expect(topicOf(b)).toHaveValue('Release')
  await expect(b.getByText('Ada is editing')).toBeVisible()
  await topicOf(a).blur()
  await expect(topicOf(b)).toBeEditable()
  await expect(statusOf(a)).toHaveText(/^Saved/)

  append(app, lock)
  await buttonOf(a, 'Speak').click()
  await shows(b, 'Ada speaks')
  await buttonOf(b, 'Speak').click()
  await expect(buttonOf(b, 'Waiting')).toBeVisible()
  await buttonOf(a, 'Done').click()
  await shows(a, 'Ben speaks')
  await buttonOf(b, 'Done').click()
  await shows(a, 'No speaker')

  append(app, check)
  await buttonOf(a, 'Ready').click()
  await shows(b, '1 of 2 are ready')
  await buttonOf(a, 'Speak').click()
  await a.getByRole('textbox', { name: 'Decisions' }).fill('Ship it on Friday')
  await expect(b.getByRole('textbox', { name: 'Decisions' })).toHaveValue('Ship it on Friday')
  const folder = process.env['COMITY_SHOTS']
  if (folder) await b.screenshot({ path: join(folder, 'tutorial.png'), fullPage: true })
  await buttonOf(b, 'Ready').click()
  for (const page of [a, b]) await shows(page, 'The meeting has begun')
  for (const page of [a, b]) await page.goto('about:blank')
}

async function workOffline({ a, start }: Desk, app: Project): Promise<void> {
  append(app, offline)
  await app.run('npm', 'run', 'build')
  const port = await freePort()
  const url = `http://127.0.0.1:${port}/`
  async function whilePreviewing(work: () => Promise<unknown>): Promise<void> {
    const { stop } = await start('run', 'preview', '--', ...address(port))
    await work()
    stop()
    await expect(() => expect(fetch(url)).rejects.toThrow()).toPass()
  }

  await whilePreviewing(async () => {
    await a.goto(url)
    await enterAs(a, 'Ada')
    await expect(statusOf(a)).toHaveText('Saved')
    await a.waitForFunction(() => navigator.serviceWorker.controller)
  })
  await a.reload()
  await topicOf(a).fill('On the train')
  await expect(statusOf(a)).toContainText('Only on this device')
  await whilePreviewing(() => expect(statusOf(a)).toHaveText('Saved'))
  await a.goto('about:blank')
}

/** Ben opens his invitation after Ada has left. */
async function deploy({ a, b }: Desk, app: Project): Promise<void> {
  app.write(mainOf(app), app.read(mainOf(app)).replace(/^const room = .*/m, options))
  const [, command = ''] = serve.split('\n')
  expect(await app.try('npm', 'run', 'build')).toMatchObject({ status: 0, text: expect.stringContaining(command) })
  const port = await freePort()
  const args = [comityOf(app), ...command.split(' ').slice(3), ...address(port)]
  await a.goto(await app.start(process.execPath, args, `http://127.0.0.1:${port}/`))
  await enterAs(a, 'Ada')
  await topicOf(a).fill('For later')
  await topicOf(a).blur()
  await openVersions(a)
  await expect(statusOf(a)).toHaveText('Saved')
  const invitation = a.url()
  await a.goto('about:blank')
  await b.goto(invitation)
  await enterAs(b, 'Ben')
  await expect(topicOf(b)).toHaveValue('For later')
}
