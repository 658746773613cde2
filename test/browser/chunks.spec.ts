/** Chunks that load late, or not at first. */
import type { Page } from '@playwright/test'
import { expect, openTab, type Tab, test } from './kit.js'

declare global {
  interface Window {
    lateAnswers: Promise<unknown[]>
  }
}

const lateChunk = /\/late-worker-source[^/]*\.js/

/** Refuses the requests for that chunk until the returned function is called. */
async function refuse(page: Page, chunk: RegExp): Promise<() => void> {
  let isRefused = true
  await page.route(chunk, (route) => (isRefused ? route.abort() : route.continue()))
  return () => {
    isRefused = false
  }
}

function statesIn({ page }: Tab): Promise<unknown[]> {
  return page.evaluate(() => [...window.kit.room.presence.current.values()].sort())
}

function variablesIn({ page }: Tab): Promise<unknown[]> {
  return page.evaluate(() => ['of ann', 'of bob'].map((name) => window.kit.room.variable<number>(name).current))
}

for (const [name, code] of [
  ['network', 'signaling'],
  ['start', 'worker-blocked'],
  ['worker-source', 'worker-blocked'],
] as const) {
  test(`join names the cause while the chunk ${name} cannot be loaded, and works afterwards`, async ({ context }) => {
    const tab = await openTab(context)
    const allow = await refuse(tab.page, new RegExp(`/${name}-\\w+\\.js`))
    for (let attempt = 0; attempt < 2; attempt++) {
      const outcome = await tab.page.evaluate(() => window.kit.join('chunks', { links: 'webrtc' }))
      expect(outcome).toMatchObject({ code, message: expect.stringMatching(/could not be loaded.*reload the page/) })
    }
    allow()
    await tab.join('chunks', { links: 'webrtc' })
    expect(await tab.acquire('door')).toMatchObject({ ok: true })
  })
}

test('a lock does not wait for the second script, and calls and frames that do are not lost', async ({ meet }) => {
  const meadow = await meet('one browser')
  const ann = await meadow.open()
  await ann.page.evaluate(async () => {
    const chat = window.kit.room.channel('chat')
    chat.peers.subscribe(({ length }) => length > 0 && void chat.send('hello'))
    await window.kit.room.presence.declare('ann')
    await window.kit.room.variable('of ann').set(1)
  })
  let allow = (): void => {}
  let warned: Promise<unknown> | undefined
  const bob = await meadow.open(async ({ page }) => {
    allow = await refuse(page, lateChunk)
    warned = page.waitForEvent('console', (message) => /could not be loaded.*Variables/.test(message.text()))
  })
  await bob.page.evaluate(() => {
    const { room } = window.kit
    void room.presence.declare('bob')
    const setting = room.variable('of bob').set(2)
    const message = new Promise((resolve) => room.channel('chat').listen(resolve))
    window.lateAnswers = Promise.all([
      message,
      room.export().then(({ length }) => length > 0),
      setting.then(() => 'saved'),
    ])
  })
  expect(await bob.acquire('door')).toMatchObject({ ok: true })
  await warned
  expect(await statesIn(ann)).toEqual(['ann'])

  allow()
  expect(await bob.page.evaluate(() => window.lateAnswers)).toEqual(['hello', true, 'saved'])
  for (const tab of [ann, bob]) {
    await expect.poll(() => statesIn(tab)).toEqual(['ann', 'bob'])
    await expect.poll(() => variablesIn(tab)).toEqual([1, 2])
  }
  expect(await bob.lockState('door')).toBe('held')
})

test('a page that has joined loads the second script unasked, and then needs no server', async ({ meet }) => {
  let loaded: Promise<unknown> | undefined
  const tab = await (await meet('one browser')).open(async ({ page }) => {
    loaded = page.waitForEvent('requestfinished', (request) => lateChunk.test(request.url()))
  })
  await loaded
  await tab.page.context().setOffline(true)
  expect(await tab.page.evaluate(async () => (await window.kit.room.export()).length)).toBeGreaterThan(0)
})
