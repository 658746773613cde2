import { once } from 'node:events'
import { createServer } from 'node:http'
import { enter, expect, startServer, summaryOf, test } from './demo.js'

test('after one visit the demo opens with its server stopped, and takes the server’s page when one answers', async ({
  launch,
}) => {
  const { url, stop } = await startServer()
  try {
    const browser = await launch('laptop')
    const visit = await enter(await browser.newPage(), `${url}board#trip`)
    await visit.getByTestId('add').fill('Milk')
    await visit.getByTestId('add').press('Enter')
    await expect(visit.getByTestId('text')).toHaveValue('Milk')
    await visit.waitForFunction(() => navigator.serviceWorker.controller !== null)
    await visit.getByTestId('leave').click()
    await expect(visit.getByTestId('status')).toHaveText('left')
    await browser.close()
  } finally {
    await stop()
  }

  const page = await (await launch('laptop')).newPage()
  const failed = new Set<string>()
  page.on('requestfailed', (request) => failed.add(new URL(request.url()).pathname))
  await page.goto(`${url}board?links=webrtc#trip`)
  await expect(page.getByTestId('text')).toHaveValue('Milk')
  await page.getByTestId('add').fill('Bread')
  await page.getByTestId('add').press('Enter')
  await expect(page.getByTestId('item')).toHaveCount(2)
  await expect(summaryOf(page)).toContainText('Only on this device')
  await expect(page.getByTestId('signaling-state')).toHaveText('gone')
  await expect.poll(() => [...failed].sort()).toEqual(['/signal', '/signaling'])
  for (const unvisited of ['A game', 'A document']) {
    await page.goto(`${url}?from=mail`)
    await page.getByRole('link', { name: unvisited }).click()
    await expect(page.getByTestId('status')).toHaveText('ready')
  }
  await page.getByTestId('text-1').fill('Written on the train.')
  await expect(summaryOf(page)).toContainText('Only on this device')

  let status: number | null = 502
  const next = createServer((_request, response) => {
    if (status !== null)
      response.writeHead(status, { 'content-type': 'text/html' }).end('<title>From the server</title>')
  })
  await once(next.listen(Number(new URL(url).port), '127.0.0.1'), 'listening')
  try {
    await page.goto(`${url}board#trip`)
    await expect(page.getByTestId('item')).toHaveCount(2)
    // The server is silent, as at the edge of a Wi-Fi.
    status = null
    await page.reload()
    await expect(page.getByTestId('item')).toHaveCount(2)
    status = 200
    next.closeAllConnections()
    await page.reload()
    await expect(page).toHaveTitle('From the server')
  } finally {
    next.close()
    next.closeAllConnections()
  }
})
