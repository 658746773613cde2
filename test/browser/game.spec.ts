import type { Page } from '@playwright/test'
import { enter, expect, smallTargets, test } from './demo.js'
import { onlyInAll } from './kit.js'

// Without the animation of a turn, which is not what is tested.
test.use({ place: 'game', contextOptions: { reducedMotion: 'reduce' } })

/** Fields from which no paint reaches that of another one. */
const [topLeft, middle, bottomRight] = [0, 24, 48]

function pick(page: Page, field: number): Promise<void> {
  return page.getByTestId(`field-${field}`).click()
}

/** The number of the turn that is open, on each of these pages. */
async function expectTurn(pages: readonly Page[], turn: number): Promise<void> {
  for (const page of pages) await expect(page.getByTestId('turn')).toHaveText(`Turn ${turn} of 12`)
}

/** The colour of each field. */
function boardOf(page: Page): Promise<string> {
  return page
    .getByTestId(/^field-/)
    .evaluateAll((fields) =>
      fields.map((field) => field.querySelector<HTMLElement>('i')?.dataset['color'] ?? '-').join(''),
    )
}

async function nameOf(page: Page): Promise<string> {
  return (await page.locator('#me .chip-name').textContent()) ?? ''
}

test('three tabs and a spectator: a turn is played with the last move, goes on without a tab that closes, and keeps a move over a reload', async ({
  context,
  demo,
}) => {
  const spectator = await enter(await context.newPage(), demo)
  await spectator.getByTestId('watch').click()
  const a = await enter(await context.newPage(), demo)
  const b = await enter(await context.newPage(), demo)
  const c = await enter(await context.newPage(), demo)
  const all = [spectator, a, b, c]
  for (const page of all) await expect(page.getByTestId(/^player-/)).toHaveText([/picking/, /picking/, /picking/])
  await expect(spectator.getByTestId('role')).toHaveText('learner')

  // A second pick replaces the first one.
  await pick(a, middle)
  await expect(a.getByTestId('title')).toHaveText('Waiting for 2 players')
  await pick(a, topLeft)
  await pick(b, middle)
  await expect(a.getByTestId('title')).toHaveText(`Waiting for ${await nameOf(c)}`)
  await expectTurn(all, 1)
  await pick(c, bottomRight)
  await expectTurn(all, 2)
  const board = await boardOf(a)
  expect(board.replaceAll('-', '')).toHaveLength(3 + 5 + 3)
  for (const page of all) expect(await boardOf(page)).toBe(board)

  await pick(a, middle)
  await pick(b, topLeft)
  await c.close({ runBeforeUnload: true })
  await expectTurn([spectator, a, b], 3)
  await expect(a.getByTestId(/^player-/).getByText('gone')).toBeVisible()

  await pick(b, middle)
  await expect(b.getByTestId('title')).toHaveText(`Waiting for ${await nameOf(a)}`)
  await b.reload()
  await expect(b.getByTestId('title')).toHaveText(`Waiting for ${await nameOf(a)}`)
  await pick(a, middle)
  await expectTurn([spectator, a, b], 4)
  await expect(a.getByTestId(/^player-/).getByText('picking')).toHaveCount(2)
  await pick(a, middle)
  await expect(a.getByTestId('title')).toHaveText(`Waiting for ${await nameOf(b)}`)
  await pick(b, bottomRight)
  await expectTurn([spectator, a, b], 5)
  expect(await boardOf(spectator)).toBe(await boardOf(b))
})

test(
  'two browsers play a match to its end and begin another one, with no signaling server from its middle on',
  onlyInAll,
  async ({ browser, context, demo }) => {
    const other = await browser.newContext({ reducedMotion: 'reduce', viewport: { width: 390, height: 844 } })
    const a = await enter(await context.newPage(), demo)
    const b = await enter(await other.newPage(), demo)
    for (const page of [a, b]) await expect(page.getByTestId(/^player-/)).toHaveCount(2)
    for (let turn = 1; turn <= 12; turn += 1) {
      await expectTurn([a, b], turn)
      if (turn === 6) await a.getByTestId('stop-signaling').click()
      await pick(a, middle)
      await pick(b, topLeft)
    }
    await expect(a.getByTestId('title')).toHaveText('You win!')
    await expect(b.getByTestId('title')).toHaveText(`${await nameOf(a)} wins`)
    expect(await boardOf(a)).toBe(await boardOf(b))
    expect(await smallTargets(b)).toEqual([])
    await expect(b.getByTestId('rules').getByText('Rocks take no paint.')).toBeVisible()
    expect(await b.evaluate(() => document.documentElement.scrollWidth)).toBe(390)
    await b.getByTestId('again').click()
    await expectTurn([a, b], 1)
    for (const page of [a, b]) await pick(page, middle)
    await expectTurn([a, b], 2)

    // A move of the match before is none of the next one.
    await pick(a, middle)
    await expect(b.getByTestId('hint')).toHaveText('The others wait for you.')
    await b.getByTestId('restart').click()
    await b.getByTestId('restart-confirm').click()
    await expectTurn([a, b], 1)
    await pick(b, topLeft)
    await expect(b.getByTestId('title')).toHaveText(`Waiting for ${await nameOf(a)}`)
    await pick(a, bottomRight)
    await expectTurn([a, b], 2)
    await expect(a.getByTestId('signaling-state')).toHaveText('stopped')
    await other.close()
  },
)

test('the start page leads to the document, the game and the board', onlyInAll, async ({ page, demo }) => {
  const start = new URL('/', demo).href
  for (const [name, path] of [
    ['A document', 'document'],
    ['A game', 'game'],
    ['A to-do board', 'board'],
  ] as const) {
    await page.goto(start)
    await page.getByRole('link', { name }).click()
    await expect(page).toHaveURL(start + path)
    await expect(page.getByTestId('status')).toHaveText('ready', { timeout: 60_000 })
  }
})
