/**
 * A new React starter from the installed package, in Chromiums that are 80 ms apart. Three share a board of cards, five
 * click one button, and a holder loses its Wi-Fi. `SCREENSHOT=FILE` saves what that holder sees.
 */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { enterAs } from '../../package/bar.js'
import { boardSource, playBoard, press } from '../../package/board.js'
import { applause, exposeRoom } from '../../package/exposed-room.js'
import { build, pack } from '../../tools/pack.js'
import { Project } from '../../tools/project.js'
import { distance, type HomePage, origin, serverAddress, situation, until } from '../lab/index.js'

/** Four clicks a second for ten seconds. Resolves with the time of the last one. */
const applaud = `new Promise((resolve) => {
  const button = document.querySelector('main > button')
  new MutationObserver(() => { window.changedAt = Date.now() }).observe(button, { childList: true })
  let left = 40
  const timer = setInterval(() => {
    button.click()
    if (--left === 0) resolve(clearInterval(timer) ?? Date.now())
  }, 250)
})`

function allShow(pages: readonly HomePage[], selector: string, text: RegExp): Promise<boolean> {
  const texts = () => Promise.all(pages.map((page) => page.locator(selector).innerText()))
  return until(async () => (await texts()).every((shown) => text.test(shown)), 60_000)
}

await situation(
  async ({ home, folder, expect }) => {
    const [maker, app] = [new Project(folder), new Project(folder)]
    await build()
    await maker.install((await pack(folder)).tarball)
    rmSync(app.folder, { recursive: true })
    await maker.run(maker.own('comity'), 'create', app.folder, '--react')
    app.write('.env.production', `VITE_SIGNALING=/signal\nVITE_STUN=stun:${serverAddress}\n`)
    exposeRoom(app, applause)
    const sources = {
      applause: app.read('src/main.tsx'),
      cards: boardSource.replace('signaling:', 'iceServers: [{ urls: meeting.stun }], signaling:'),
    }
    for (const [name, source] of Object.entries(sources)) {
      app.write('src/main.tsx', source)
      await app.run(app.own('vite'), 'build', '--outDir', join(folder, 'site', name))
    }
    const homes = await Promise.all([home('ann'), home('ben'), home('cy'), home('dan'), home('eve')])
    distance(homes, 80)
    const [ann, ben, cy] = [await homes[0].page(), await homes[1].page(), await homes[2].page()]

    await playBoard(`${origin}/cards/`, ann, ben, cy)
    expect(true, 'the next holder has each draft, no board is torn, and a newcomer replaces nothing')

    homes[2].line({ loss: 1 })
    for (let move = 0; move < 30; move++) await press(cy, 'Move')
    const [dialog] = await Promise.all([
      cy.waitForEvent('dialog'),
      cy.evaluate('void setTimeout(() => location.reload())'),
    ])
    expect(dialog.type() === 'beforeunload', 'the browser asks before it unloads a page with unsaved moves')
    await dialog.dismiss()
    const givenUp = cy.waitForEvent('console', (message) => message.text().includes('may or may not'))
    await Promise.all([press(cy, 'Away'), givenUp])
    homes[2].line({ loss: 0 })
    await cy.reload()
    expect(await allShow([ann, ben, cy], '#moves', /^31/), '30 offline moves arrive at the next visit')

    const pages = [ann, ben, cy, await homes[3].page(), await homes[4].page()]
    await ann.goto(`${origin}/applause/`)
    for (const [at, page] of pages.entries()) {
      if (page !== ann) await page.goto(ann.url())
      await enterAs(page, `Person ${at + 1}`)
    }
    const isMet = async () =>
      (await Promise.all(pages.map((page) => page.getByText('5 here').isVisible()))).every(Boolean)
    expect(await until(isMet, 60_000), 'five people meet')
    const clickedAt = Math.max(...(await Promise.all(pages.map((page) => page.evaluate<number>(applaud)))))
    const isFull = await allShow(pages, 'main > button', /^Applause: 200/)
    const ms = Math.max(...(await Promise.all(pages.map((page) => page.evaluate<number>('changedAt'))))) - clickedAt
    expect(isFull && ms < 25 * 80, `all show 200 clicks within 25 round trips of the last one: ${ms} ms`)

    await press(cy, 'Speak')
    await allShow([cy], '#microphone', /^You speak/)
    homes[2].line({ loss: 1 })
    await press(ben, 'Speak')
    expect(await allShow([ben], '#microphone', /^You speak/), 'the next page gets the lock of a holder that is cut off')
    expect((await cy.locator('#microphone').innerText()).startsWith('Please pause'), 'that holder was told to pause')
    const path = process.env['SCREENSHOT']
    if (path) await cy.screenshot({ path })
  },
  { limitMs: 600_000 },
)
