/** What a browser with a stored build shows after a deploy, and behind a proxy. */
import { once } from 'node:events'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import { join } from 'node:path'
import type { Page } from '@playwright/test'
import { expect } from '../desk.js'
import type { Office } from './office.js'
import { createDocument, pastePhotos, press, shows, signUp, write } from './people.js'

const comeBack = (page: Page): Promise<boolean> => page.evaluate(() => dispatchEvent(new Event('focus')))

export async function askTheNetworkFirst({ app, url, start, stop, open }: Office): Promise<void> {
  await start()
  const ann = await open('ann', '/')
  await ann.waitForFunction(() => navigator.serviceWorker.controller)
  await signUp(ann, 'Ann')
  await createDocument(ann, 'Notes')
  await write(ann, 'Before the deploy')
  expect(readFileSync(join(app, 'dist/pages/sw.js'), 'utf8')).not.toMatch(/hashed\/worker-(?!source)/)
  await deploy(ann, join(app, 'dist/pages'))
  await stop('SIGKILL')
  await meetAProxy(ann, Number(new URL(url).port))
}

/** The new build has other styles. */
async function deploy(ann: Page, pages: string): Promise<void> {
  const [index, styles] = [join(pages, 'index.html'), join(pages, 'hashed/index-next.css')]
  const html = readFileSync(index, 'utf8')
  await expect(ann.getByText('A new version')).toBeHidden()
  try {
    writeFileSync(styles, 'h1 { font-size: 50px !important }')
    writeFileSync(index, html.replace(/index-[\w-]+\.css/, 'index-next.css'))
    await comeBack(ann)
    await shows(ann, 'A new version of this app is ready.')
    await press(ann, 'Reload')
    await expect(ann.locator('h1')).toHaveCSS('font-size', '50px')
    await shows(ann, 'Before the deploy')
    await expect(ann.getByText('A new version')).toBeHidden()
  } finally {
    writeFileSync(index, html)
    rmSync(styles)
  }
}

/** A proxy on the app's port is silent, then answers for a stopped server, and then asks for a sign-in. */
async function meetAProxy(ann: Page, port: number): Promise<void> {
  let reply: RequestListener = () => {}
  const proxy = createServer((request, response) => request.resume().on('end', () => reply(request, response)))
  await once(proxy.listen(port, '127.0.0.1'), 'listening')
  try {
    await ann.reload()
    await shows(ann, 'Before the deploy')

    reply = ({ method }, response) => response.writeHead(method === 'POST' ? 413 : 502).end('<h1>The proxy</h1>')
    proxy.closeAllConnections()
    await ann.reload()
    await shows(ann, 'Before the deploy')
    await pastePhotos(ann, 1)
    await shows(ann, 'was not added. This is too large')

    reply = ({ url }, response) =>
      url === '/sign-in'
        ? response.writeHead(200, { 'content-type': 'text/html' }).end('<main>The company</main>')
        : response.writeHead(302, { location: '/sign-in' }).end()
    await comeBack(ann)
    await press(ann, 'Reload')
    await shows(ann, 'The company')
  } finally {
    proxy.close().closeAllConnections()
  }
}
