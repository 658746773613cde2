import type { BrowserContext, Page } from '@playwright/test'
import { expect, openTab, test, until } from './kit.js'

/** A page of its own that has joined, without waiting for the room. */
async function enter(context: BrowserContext, room: string, options = {}): Promise<Page> {
  const tab = await openTab(context)
  await tab.join(room, { until: 'local', ...options })
  return tab.page
}

const set = (page: Page, name: string, value: unknown) =>
  page.evaluate(({ name, value }) => window.kit.outcome(() => window.kit.room.variable<unknown>(name).set(value)), {
    name,
    value,
  })

/** What this browser has of it. */
const get = (page: Page, name: string) =>
  page.evaluate(async (name) => {
    const variable = window.kit.room.variable(name)
    await variable.loaded
    return variable.current
  }, name)

test('tabs of a browser see what each other sets, and one that is opened when all are closed', async ({ context }) => {
  const [a, b] = [await enter(context, 'shared'), await enter(context, 'shared')]
  await b.evaluate(() => {
    const told: unknown[] = []
    Object.assign(window, { told })
    const variable = window.kit.room.variable('title', { initial: 'none' })
    variable.subscribe((title) => told.push(title))
    return variable.loaded
  })
  expect(await set(a, 'title', 'first')).toMatchObject({ ok: true })
  const told = () => b.evaluate(() => (window as unknown as { told: unknown[] }).told)
  await until('the title', async () => (await told()).at(-1) === 'first')
  expect(await told()).toEqual(['none', 'first'])
  await set(b, 'title', { text: 'second' })
  await until('its answer', async () => JSON.stringify(await get(a, 'title')) === '{"text":"second"}')
  for (const page of [a, b]) await page.close({ runBeforeUnload: true })
  expect(await get(await enter(context, 'shared'), 'title')).toEqual({ text: 'second' })
})

test('a variable that is set and read offline, where no server answers and no other peer is there', async ({
  context,
}) => {
  // The discard port: nothing listens there.
  const options = { signaling: 'ws://127.0.0.1:9' }
  const page = await enter(context, 'offline', options)
  await context.setOffline(true)
  expect(await set(page, 'n', 5)).toMatchObject({ ok: true })
  expect(await page.evaluate(() => window.kit.room.status)).toBe('joining')
  await context.setOffline(false)
  await page.reload()
  await page.waitForFunction(() => 'kit' in window)
  await page.evaluate((options) => window.kit.join('offline', { until: 'local', ...options }), options)
  expect(await get(page, 'n')).toBe(5)
})

test('[V2] reloads and new tabs continue an author, and two open tabs never share one', async ({ context }) => {
  const write = (page: Page, value: string) =>
    page.evaluate(async (value) => (await window.kit.room.variable('x').set(value)).version, value)
  const page = await enter(context, 'authors')
  const [author] = (await write(page, 'first')).split(':')
  for (const load of [1, 2]) {
    // The worker has no time to save this one.
    await Promise.all([
      page.waitForEvent('load'),
      page.evaluate(() => {
        void window.kit.room.variable('x').set('last')
        location.reload()
      }),
    ])
    await page.waitForFunction(() => 'kit' in window)
    await page.evaluate(() => window.kit.join('authors', { until: 'local' }))
    expect(await write(page, 'reloaded')).toBe(`${author}:${2 * load + 1}`)
  }
  const second = await enter(context, 'authors')
  const [other] = (await write(second, 'second')).split(':')
  expect(other).not.toBe(author)
  await second.goto('about:blank')
  const third = await enter(context, 'authors')
  expect(await write(third, 'third')).toBe(`${other}:2`)
  await until('the last value', async () => (await get(page, 'x')) === 'third')
  expect(await page.evaluate(() => window.kit.room.variable('x').clock.size)).toBe(2)
})

test('what is set in the task that ends the page is seen in a tab that stays, and in the next one', async ({
  context,
}) => {
  const stays = await enter(context, 'ending')
  const setAndGo = async (page: Page, value: number) => {
    await page.evaluate((value) => {
      void window.kit.room.variable('last').set(value)
      location.href = 'about:blank'
    }, value)
    await page.waitForURL('about:blank')
  }
  for (const i of [1, 2, 3]) {
    const page = await enter(context, 'ending')
    await setAndGo(page, i)
    await until(`value ${i}`, async () => (await get(stays, 'last')) === i, 5_000)
  }
  const last = await enter(context, 'ending')
  await stays.close()
  await setAndGo(last, 4)
  expect(await get(await enter(context, 'ending'), 'last')).toBe(4)
})

test('with a full localStorage, a write in `pagehide` replaces the saved value unread', async ({ context }) => {
  const page = await enter(context, 'full')
  await set(page, 'draft', 'old')
  await page.evaluate(() => {
    for (let size = 2 ** 22, i = 0; size >= 1; i++) {
      try {
        localStorage.setItem(`${i}`, 'x'.repeat(size))
      } catch {
        size /= 2
      }
    }
  })
  await page.close()
  const closing = await enter(context, 'full')
  await closing.evaluate(() => addEventListener('pagehide', () => void window.kit.room.variable('draft').set('last')))
  await closing.reload()
  const next = await enter(context, 'full')
  expect(await get(next, 'draft')).toBe('last')
  expect(await next.evaluate(() => window.kit.room.variable('draft').versions.length)).toBe(1)
})

test('a key typed in a field reaches subscribers within its event', async ({ context }) => {
  const page = await enter(context, 'typing')
  await page.evaluate(async () => {
    const items = window.kit.room.variables<string>('item/')
    const input = document.body.appendChild(document.createElement('input'))
    let rendered = ''
    items.subscribe((current) => {
      rendered = current.get('a') ?? ''
    })
    // As React does with a controlled field.
    input.oninput = () => {
      void items.get('a').set(input.value)
      if (input.value !== rendered) input.value = rendered
    }
    await items.loaded
    input.focus()
  })
  for (const key of ['a', 'd', 'ArrowLeft', 'b', 'c']) await page.keyboard.press(key)
  expect(await get(page, 'item/a')).toBe('abcd')
})

test("an app's own plain events, such as `new Event('storage')`, throw in no listener", async ({ context }) => {
  const page = await enter(context, 'plain events')
  await set(page, 'title', 'before')
  const errors = await page.evaluate(() => {
    const errors: string[] = []
    addEventListener('error', ({ message }) => errors.push(message))
    const types = 'storage online offline pageshow visibilitychange resume beforeunload securitypolicyviolation message'
    for (const type of types.split(' ')) for (const target of [window, document]) target.dispatchEvent(new Event(type))
    return errors
  })
  expect(errors).toEqual([])
  expect(await set(page, 'title', 'after')).toMatchObject({ ok: true })
})
