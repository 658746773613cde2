/** examples/react-flow in a plain Vite project, in two Chromiums that are 80 ms apart. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Page } from '@playwright/test'
import { afterAll, beforeAll, it } from 'vitest'
import { rerouteWebRtc } from '../../bench/rtc-line.js'
import { SlowLine } from '../../bench/slow-line.js'
import { freePort } from '../../scripts/port.js'
import { root } from '../../scripts/tree.js'
import { blockOf } from '../recipes/blocks.js'
import { isThorough } from '../thorough.js'
import { atDesk, expect } from '../tools/desk.js'
import { Project } from '../tools/project.js'
import { enterAs, makePlainApp } from './plain-app.js'

const read = (file: string) => readFileSync(join(root, 'examples/react-flow', file), 'utf8')
const [types, diagram, main] = [read('types.ts'), read('diagram.tsx'), read('main.tsx')]
const box = (page: Page) => page.locator('.react-flow__node').first()
const label = (page: Page) => box(page).getByRole('textbox')
const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click()
const placeOf = (page: Page) => box(page).evaluate(({ style }) => style.transform)

/** Notes each x that the box is given from now on. */
function trace(page: Page) {
  return box(page).evaluateHandle((element) => {
    const xs: number[] = []
    new MutationObserver(() => xs.push(new DOMMatrix(element.style.transform).e)).observe(element, { attributes: true })
    return xs
  })
}

/** Presses the button on the box's handle. Returns a function that moves the pointer from there. */
async function grab(page: Page, node = box(page)) {
  const { x = 0, y = 0 } = (await node.boundingBox()) ?? {}
  await page.mouse.move(x + 160, y + 12)
  await page.mouse.down()
  return (right: number, down = 0) => page.mouse.move(x + 160 + right, y + 12 + down, { steps: 4 })
}

let app: Project
beforeAll(async () => {
  app = new Project()
  await makePlainApp(app)
  app.write('src/types.ts', types)
  app.write('src/diagram.tsx', diagram)
  app.write('src/main.tsx', main)
})
afterAll(() => app.remove())

it("the guide's declaration makes a wrong value an error at its line", async () => {
  const { text } = blockOf('docs/guide/react.md', 'declare module')
  const calls = ['{ x: 1 }', "'wrong shape'"].map((value) => `room.store.set('box/1', ${value})\n`).join('')
  app.write('guide.ts', `declare const room: import('comity').Room\n${calls}${text}`)
  app.write('guide.json', JSON.stringify({ extends: './tsconfig.json', include: ['guide.ts'] }))
  const said = await app.try('npm', 'exec', '--no', '--', 'tsc', '-p', 'guide.json')
  expect(said.text.match(/^\S+\(\d+/gm)).toEqual(['guide.ts(3'])
})

it('compiles with no cast, and has at most 29 lines that use Comity', async () => {
  await app.run('npm', 'exec', '--no', 'tsc')
  expect(types + diagram).not.toMatch(/\b(as|any)\b|\w!\W/)
  const names =
    /comity|Register|observePeople|presence|\b(store|Edit|drag\.current|boxes|others|update|value|set|holder|phase|isDue)\b/
  expect((types + diagram).split('\n').filter((line) => names.test(line)).length).toBeLessThanOrEqual(29)
})

it.runIf(isThorough)(
  'no drop snaps back, no letter is lost, and one of two people gets a box',
  { timeout: 600_000 },
  () =>
    atDesk(app.folder, async ({ a, b, start, defer }) => {
      const { url } = await start('run', 'dev', '--', '--host', '127.0.0.1', '--port', String(await freePort()))
      const line = new SlowLine({ roundTrip: 80, bitsPerSecond: 1e9 })
      defer(() => line.close())
      await Promise.all([rerouteWebRtc(a.context()), rerouteWebRtc(b.context(), line)])
      await a.goto(url)
      await enterAs(a, 'Ann')
      await press(a, 'Add a box')
      await b.goto(await line.to(a.url()))
      await enterAs(b, 'Ben')
      await expect(label(b)).toBeEditable()
      await expect.poll(() => line.datagrams).toBeGreaterThan(20)
      const untilFree = async () => {
        await expect.poll(async () => (await placeOf(a)) === (await placeOf(b))).toBe(true)
        for (const page of [a, b]) await expect(label(page)).toBeEditable()
      }

      const traces = [await trace(a), await trace(b)]
      for (let drop = 0; drop < 12; drop++) {
        await (await grab(b))(24)
        await b.mouse.up()
      }
      await untilFree()
      for (const handle of traces) {
        const xs = await handle.jsonValue()
        expect(xs).toEqual([...xs].sort((one, other) => one - other))
        // React Flow begins a drag after the first of the four steps.
        expect(xs.at(-1)).toBe(50 + 12 * 18)
      }

      await label(b).pressSequentially('send invoice', { delay: 30 })
      for (const _ of 'invoice') await b.keyboard.press('ArrowLeft')
      await b.keyboard.type('the ', { delay: 60 })
      for (const page of [b, a]) await expect(label(page)).toHaveValue('send the invoice')
      expect(await label(b).evaluate((input: HTMLInputElement) => input.selectionStart)).toBe(9)
      await expect(box(a)).toContainText('Ben is editing')
      await label(b).blur()
      await untilFree()

      const [ofA, ofB] = [await grab(a), await grab(b)]
      await Promise.all([ofA(0, 160), ofB(40, 120)])
      const named = () => Promise.all([a, b].map((page) => page.getByText('is editing').count()))
      await expect.poll(async () => (await named()).sort()).toEqual([0, 1])
      const won = (await named())[1] ? /266px, 170px/ : /296px, 140px/
      for (const page of [a, b]) await expect.poll(() => placeOf(page)).toMatch(won)
      for (const page of [a, b]) await page.mouse.up()
      await untilFree()

      await press(a, 'Ready')
      await expect(a.getByRole('button', { name: 'Waiting for the others' })).toBeDisabled()
      await press(b, 'Ready')
      for (const page of [a, b]) await expect(page.getByText('Diagram, round 2')).toBeVisible()

      await (await grab(b))(-20, 20)
      await press(a, 'Add a box')
      await a.locator('.react-flow__node', { hasText: 'Drag here' }).locator('input[value=""]').fill('ship the order')
      await expect(a.getByText('is editing')).toBeVisible()
      await expect(a.getByText('◤')).toBeVisible()
      await expect(a.getByText('Saving…')).toBeHidden()
      // The picture of the example's README.
      await a.setViewportSize({ width: 576, height: 720 })
      await a.locator('main section').screenshot({ path: join(root, 'test-results/react-flow.png') })
      await b.reload()
      await expect(b.locator('input[value="ship the order"], input[value="send the invoice"]')).toHaveCount(2)
    }),
)
