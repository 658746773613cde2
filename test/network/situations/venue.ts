/**
 * Three tablets run `examples/gates` in a Wi-Fi without internet. One is out of range for a minute and reloads there,
 * the box loses its power, and two admit the same ticket. `SCREENSHOT=FILE` saves what a tablet shows at the end.
 */
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'
import { bootBox, installExample } from '../lab/box.js'
import { type HomePage, situation, until } from '../lab/index.js'

async function press(page: HomePage, button: string): Promise<string> {
  await page.locator(button).click()
  return page.locator('#outcome', { hasNotText: '…' }).innerText()
}

async function admits(page: HomePage, ticket: number): Promise<boolean> {
  await page.locator('#ticket').fill(String(ticket))
  return (await press(page, '#admit')).endsWith('is admitted')
}

await situation(
  async ({ home, hall, folder, expect }) => {
    const app = await installExample(folder, 'gates')
    const homes = await Promise.all([home('east'), home('north'), home('west')])
    const wifi = hall(homes)
    const cutPower = await bootBox(wifi.point, folder, app)
    const [east, north, west] = [await homes[0].page('/?a'), await homes[1].page('/?a'), await homes[2].page('/?a')]
    const pages = [east, north, west]
    const textsOf = (selector: string) => Promise.all(pages.map((page) => page.locator(selector).innerText()))
    const allShow = (selector: string, text: string) =>
      until(async () => (await textsOf(selector)).every((shown) => shown === text), 90_000)
    for (const page of pages) await page.waitForFunction(() => navigator.serviceWorker.controller !== null)
    expect(await allShow('#reach', 'Other gates in range: 2'), 'the gates meet')

    const names = await textsOf('#name')
    const rows: string[] = []
    /** Each gate admits a new ticket and sells a drink. */
    async function serve(when: string): Promise<void> {
      const begun = Date.now()
      const admitted = await Promise.all(
        pages.map(async (page, i) => {
          const ticket = 101 + rows.length
          rows.push(`${ticket}\t${names[i]}`)
          const isAdmitted = await admits(page, ticket)
          await press(page, '#sell')
          return isAdmitted
        }),
      )
      expect(!admitted.includes(false), `${when}, all gates admit and sell in ${Date.now() - begun} ms`)
    }
    await serve('together')
    expect(!(await admits(west, 101)), 'a connected gate refuses a used ticket')

    const parted = Date.now()
    wifi.setInRange(homes[0], false)
    await serve('as one goes out of range')
    await east.reload()
    const ms = await east.evaluate<number>("performance.getEntriesByType('navigation')[0].domContentLoadedEventEnd")
    expect(ms < 5_000, `out of range, the stored build opens in ${Math.round(ms)} ms`)
    await serve('after its reload')
    cutPower()
    await serve('without the box')
    expect((await admits(east, 777)) && (await admits(west, 777)), 'two gates admit the same ticket apart')
    await sleep(Math.max(0, parted + 60_000 - Date.now()))
    wifi.setInRange(homes[0], true)
    await serve('in range again')

    // A page that has reloaded finds the others only through the box.
    await bootBox(wifi.point, folder, app)
    const booted = Date.now()
    const totals = `Tickets: ${rows.length + 1} · Admitted twice: 1 · Drinks: ${rows.length}`
    expect(await allShow('#totals', totals), `${Date.now() - booted} ms after the box is back, all show "${totals}"`)
    const double = `777\t${[names[0], names[2]].sort().join(', ')}`
    const allHave = async (selector: string, text: string) =>
      (await textsOf(selector)).every((shown) => shown.trim() === text)
    expect(await allHave('#rows', [...rows, double].join('\n')), 'all show every admission with its gate')
    expect(await allHave('#doubles', double), 'all show that one double')
    expect(!(await admits(north, 104)), 'a ticket that was admitted out of range is used')
    expect(await allHave('#error', ''), 'no gate shows an error')
    const path = process.env['SCREENSHOT']
    if (path) await north.screenshot({ path, fullPage: true })
  },
  { coturn: false, limitMs: 600_000 },
)
