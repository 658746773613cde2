import type { Page } from '@playwright/test'
import { enter, expect, expectFitsPhone, nameOf, phone, play, setServer, summaryOf, test } from './demo.js'
import { onlyInAll } from './kit.js'

// Without the animation of a turn, which is not what is tested.
test.use({ place: 'game', contextOptions: { reducedMotion: 'reduce' } })

/** Fields from which no paint reaches that of another one. They cover 3, 5 and 3 fields. */
const [topLeft, middle, bottomRight] = [0, 24, 48]

const pick = (page: Page, field: number) => page.getByTestId(`field-${field}`).click()
const expectTitle = (page: Page, title: string) => expect(page.getByTestId('title')).toHaveText(title)
const rowOf = (page: Page, name: string) => page.getByTestId('player').filter({ hasText: name })

/** The number of the turn that is open, on each of these pages. */
async function expectTurn(pages: readonly Page[], turn: number): Promise<void> {
  for (const page of pages) await expect(page.getByTestId('turn')).toHaveText(`Turn ${turn} of 12`)
}

test('paint belongs to a person, through a closed tab, a newcomer and a reload, and the result stays for a late visitor', async ({
  context,
  demo,
  device,
}) => {
  const ben = await enter(await context.newPage(), demo)
  let ann = await enter(await context.newPage(), demo)
  const [annsName, bensName, link] = [await nameOf(ann), await nameOf(ben), ben.url()]
  await expect(ann.getByTestId('player')).toHaveText([/picking/, /picking/])
  // A second pick replaces the first one.
  await pick(ann, bottomRight)
  await expectTitle(ann, `Waiting for ${bensName}`)
  await pick(ann, middle)
  await ann.reload()
  await expectTitle(ann, `Waiting for ${bensName}`)
  await ben.getByTestId(`field-${topLeft}`).dblclick()
  await expectTurn([ann, ben], 2)
  await expect(ann.getByTestId('player')).toHaveText([/picking/, /picking/])

  await pick(ben, topLeft)
  await ann.close({ runBeforeUnload: true })
  await expectTurn([ben], 3)
  const cem = await enter(await device(phone), link)
  await expect(rowOf(cem, annsName)).toContainText('gone')
  await expect(rowOf(cem, '(you)').getByTestId('score')).toHaveText('0')
  ann = await enter(await context.newPage(), link)
  await expect(rowOf(ann, `${annsName} (you)`).getByTestId('score')).toHaveText('5')

  await cem.getByTestId('watch').dblclick()
  await expectTitle(cem, 'You are watching')
  await expect(cem.getByTestId('member').first()).toContainText('learner')
  await play([ben, ann], [3])
  await expectTurn([cem], 4)
  await expectFitsPhone(cem)
  for (const page of [ben, cem]) await page.close({ runBeforeUnload: true })
  await expect(rowOf(ann, bensName)).toContainText('gone')
  for (let turn = 4; turn <= 12; turn++) {
    await expectTurn([ann], turn)
    await pick(ann, middle)
  }
  await expectTitle(ann, 'You win!')
  await expect(summaryOf(ann)).toHaveText('Saved')
  await ann.close({ runBeforeUnload: true })

  const dan = await enter(await device(), link)
  await expectTitle(dan, `${annsName} wins`)
  await dan.getByTestId('again').dblclick()
  await expectTitle(dan, 'Pick a field')
  await expectTurn([dan], 1)
})

test(
  'two browsers play on without the server, and a move of the last match is none of the next',
  onlyInAll,
  async ({ demo, device }) => {
    const ann = await enter(await device(), demo)
    const ben = await enter(await device(), ann.url())
    for (const page of [ann, ben]) await expect(page.getByTestId('member').getByText(/^voter · WebRTC/)).toBeVisible()
    await setServer(ann, 'stopped')
    await play([ann, ben], [1])
    await pick(ann, middle)
    await expect(ben.getByTestId('hint')).toHaveText('The others wait for you.')
    await ben.getByTestId('restart').click()
    await ben.getByTestId('restart-confirm').click()
    await expectTurn([ann, ben], 1)
    await pick(ben, topLeft)
    await expectTitle(ben, `Waiting for ${await nameOf(ann)}`)
    await pick(ann, bottomRight)
    await expectTurn([ann, ben], 2)
  },
)

test(
  'a tab that was alone at Stop waits with a later one, until a person lets both go on',
  onlyInAll,
  async ({ context, demo }) => {
    const ann = await enter(await context.newPage(), demo)
    await expect(ann.getByTestId('outlook')).toContainText('locks and moves wait')
    await setServer(ann, 'stopped')
    const ben = await enter(await context.newPage(), ann.url())
    await expectTitle(ann, 'The game waits')
    await ann.getByTestId('go-alone').click()
    await play([ann, ben], [1, 2])
  },
)
