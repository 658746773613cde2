/** examples/react-flow in a plain Vite project, in two Chromiums that are 80 ms apart. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import type { Page } from '@playwright/test'
import { afterAll, beforeAll, it, onTestFinished } from 'vitest'
import { rerouteWebRtc } from '../../bench/rtc-line.js'
import { SlowLine } from '../../bench/slow-line.js'
import { freePort } from '../../scripts/port.js'
import { root } from '../../scripts/tree.js'
import type { Room } from '../../src/index.js'
import { blockOf } from '../recipes/blocks.js'
import { everyNth } from '../thorough.js'
import { atDesk, expect } from '../tools/desk.js'
import { ours, Project } from '../tools/project.js'
import { enterAs, makePlainApp } from './plain-app.js'
import { Visitor } from './visitors.js'

/** The page's own, which the test's copy of the app makes global. */
declare const room: Room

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
  // With the mailbox, people who come in turn would not work apart.
  const apart = main.replace('askName: true', "askName: true, server: false, signaling: '/signal'")
  app.write('src/main.tsx', `${apart}Object.assign(window, { room })\n`)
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

it('no drop snaps back, no letter is lost, and one of two people gets a box', { timeout: 600_000 }, () =>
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

const sentence = 'Do not, whatever he says, send the invoice'
const boxOf = ({ page }: Visitor, id: string) => page.locator(`.react-flow__node[data-id="${id}"]`)
const fieldOf = (one: Visitor, id: string) => boxOf(one, id).getByRole('textbox')

/** The stored labels, sorted. */
function labelsOf({ page }: Visitor): Promise<string[]> {
  return page.evaluate(async () =>
    (await room.store.entries<{ label: string }>('box/')).map(({ value }) => value.label).sort(),
  )
}

async function deleteDuringDrag(ann: Visitor, ben: Visitor): Promise<void> {
  const move = await grab(ann.page, boxOf(ann, 'old'))
  await move(20)
  await expect(boxOf(ben, 'old')).toContainText('is editing')
  const deleted = ben.page.evaluate(() => room.store.delete('box/old'))
  for (let right = 21; await boxOf(ann, 'old').count(); right++) {
    expect(right).toBeLessThan(200)
    await move(right)
  }
  await deleted
  await move(0, 20)
  await ann.page.mouse.up()
  expect(await labelsOf(ann)).toEqual(['ann', 'ben'])
  // The bar offers her the box that she has moved.
  await expect.poll(() => ann.page.evaluate(() => room.unmerged.current)).toMatchObject([{ key: 'box/old' }])
  await ann.page.evaluate(() => room.dismiss(room.unmerged.current.map(({ id }) => id)))
  await expect.poll(() => ben.page.evaluate(async () => (await room.locks.query()).held)).toEqual([])
}

async function typeThrough(fault: string, ann: Visitor, ben: Visitor): Promise<void> {
  const type = (from: number, to?: number) => ann.page.keyboard.type(sentence.slice(from, to), { delay: 200 })
  await fieldOf(ann, 'ann').fill(sentence.slice(0, 3))
  await expect(fieldOf(ben, 'ann')).toHaveValue('Do ')
  await ann.loseNetwork()
  await type(3, 18)
  // Her lease has ended.
  await expect(fieldOf(ben, 'ann')).toBeEditable()
  if (fault === 'a merge') {
    await ben.page.evaluate(() => room.store.set('another key', 1))
    await ann.page.evaluate(() => room.recover({ acceptDataLoss: true }))
  }
  await type(18, 22)
  ann.mend()
  await type(22)
  for (const one of [ben, ann]) await expect(fieldOf(one, 'ann')).toHaveValue(sentence)
  await fieldOf(ann, 'ann').blur()
  for (const one of [ben, ann]) await expect(boxOf(one, 'ann')).toContainText('Drag here')
}

async function editOnTwoDays(ann: Visitor, ben: Visitor): Promise<void> {
  const link = ben.page.url()
  for (const one of [ann, ben]) await one.close()
  await ann.open(link)
  await fieldOf(ann, 'ann').fill('Monday')
  await ann.close()
  await ben.open(link)
  await fieldOf(ben, 'ben').fill('Tuesday')
  await ben.press('Add a box')
  await ben.page.locator('.react-flow__node input[value=""]').fill('new on Tuesday')
  await ben.close()
  await ann.open(link)
  await expect(fieldOf(ann, 'ann')).toHaveValue('Monday')
  expect(await labelsOf(ann)).toEqual(['Monday', 'ben'])
  await ben.open(link)
  for (const one of [ben, ann]) {
    await one.sees('2 here')
    await expect.poll(() => labelsOf(one)).toEqual(['Monday', 'Tuesday', 'new on Tuesday'])
    await expect(fieldOf(one, 'ben')).toHaveValue('Tuesday')
    expect(await one.page.evaluate(() => room.unmerged.current)).toEqual([])
  }
}

it.skipIf(process.platform === 'win32')(
  'without a mailbox, a deleted box stays away, and edits outlast an outage and days apart',
  { timeout: 600_000 },
  async () => {
    const port = String(await freePort())
    const url = await app.start(ours('vite'), ['--host', '127.0.0.1', '--port', port], `http://127.0.0.1:${port}/`)
    // Outside the app, whose server watches its folder.
    const profiles = new Project()
    onTestFinished(() => profiles.remove())
    const [ann, ben] = [new Visitor(profiles.folder), new Visitor(profiles.folder)]
    await ben.open(url)
    await enterAs(ben.page, 'Ben')
    await ben.sees('Add a box')
    await ben.page.evaluate(async () => {
      const places = { ann: { x: 300, y: 50 }, ben: { x: 300, y: 170 }, old: { x: 50, y: 170 } }
      for (const [label, position] of Object.entries(places)) await room.store.set(`box/${label}`, { label, position })
    })
    await ann.open(ben.page.url())
    await enterAs(ann.page, 'Ann')
    await expect(fieldOf(ann, 'old')).toHaveValue('old')

    await deleteDuringDrag(ann, ben)
    for (const fault of everyNth(['an outage', 'a merge'], 2)) await typeThrough(fault, ann, ben)
    await editOnTwoDays(ann, ben)
    await ben.page.screenshot({ path: join(root, 'test-results/react-flow-merged.png') })
  },
)
