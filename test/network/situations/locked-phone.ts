/** Of two paired browsers, one stands still as a locked phone does, and needs no new codes afterwards. */
import { execFileSync } from 'node:child_process'
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'
import { situation, until } from '../lab/index.js'

/** How long the phone is away, s. `PAUSE=40` is enough for ICE to fail. */
const pause = Number(process.env['PAUSE'] ?? 280)
const cases = [
  { name: 'stands still', stops: true, losesWifi: false },
  { name: 'stands still without its Wi-Fi', stops: true, losesWifi: true },
  { name: 'is out of range', stops: false, losesWifi: true },
] as const

await situation(
  async ({ home, hall, expect }) => {
    const laptop = await home('laptop')
    const pairs = []
    for (const [i, one] of cases.entries()) {
      const phone = await home(`phone${i}`)
      pairs.push({ ...one, phone, host: await laptop.page(), guest: await phone.page() })
    }
    for (const { host, guest } of pairs)
      for (const page of [host, guest])
        await page.evaluate('window.pairing = lab.createPairing({ onChange: (n) => (window.devices = n) })')
    const wifi = hall([laptop, ...pairs.map(({ phone }) => phone)])
    await sleep(3000)
    await Promise.all(
      pairs.map(async ({ name, stops, losesWifi, phone, host, guest }) => {
        const code = await host.evaluate('pairing.invite().then((made) => (window.invitation = made).code)')
        await host.evaluate(`invitation.accept('${await guest.evaluate(`pairing.answer('${code}')`)}')`)
        for (const page of [host, guest])
          await page.evaluate(`pairing.subscribe('news', () => (window.heard = true), new AbortController())`)
        await guest.waitForFunction('window.devices === 1')
        const pids =
          execFileSync('ip', ['netns', 'pids', phone.namespace.name], { encoding: 'utf8' }).match(/\d+/g) ?? []
        const setAway = (isAway: boolean): void => {
          if (losesWifi) wifi.setInRange(phone, !isAway)
          if (stops) for (const pid of pids) process.kill(Number(pid), isAway ? 'SIGSTOP' : 'SIGCONT')
        }
        setAway(true)
        await sleep(pause * 1000)
        expect((await host.evaluate('devices')) === 0, `a phone that ${name} does not count`)
        setAway(false)
        const back = Date.now()
        const hear = () =>
          Promise.all([host, guest].map((page) => page.evaluate(`pairing.publish('news', ''), window.heard`)))
        const isPaired = await until(async () => (await hear()).every(Boolean), 30_000)
        expect(isPaired, `a phone that ${name} for ${pause} s is paired again, after ${Date.now() - back} ms`)
      }),
    )
  },
  { coturn: false, limitMs: 600_000 },
)
