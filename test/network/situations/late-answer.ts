/**
 * Two homes behind NAT pair through a chat, with STUN, in each pair of browsers. The answer is pasted late: after a
 * router has forgotten a silent flow, and shortly before the invitation ends. `PAUSES=45` runs only the first.
 */
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'
import { distance, situation, stun } from '../lab/index.js'

/** Between the answer and `accept`, s. */
const pauses = (process.env['PAUSES'] ?? '45,560').split(',').map(Number)

interface Device {
  readonly name: string
  readonly page: { evaluate(script: string): Promise<unknown> }
}

const pairing = `lab.createPairing(${JSON.stringify({ iceServers: [stun] })})`

/** Resolves with `connected`, or with the error's reason. */
async function pair(host: Device, guest: Device, pause: number): Promise<unknown> {
  const invitation = `globalThis['${guest.name} ${pause}']`
  const code = await host.page.evaluate(`${pairing}.invite().then((made) => (${invitation} = made).code)`)
  const answer = await guest.page.evaluate(`${pairing}.answer('${code}')`)
  await sleep(pause * 1000)
  return host.page.evaluate(`${invitation}.accept('${answer}').then(() => 'connected', (error) => error.reason)`)
}

await situation(
  async ({ home, expect }) => {
    const homes = await Promise.all([home('ann'), home('bob')])
    distance(homes, 80)
    const [hosts = [], guests = []] = await Promise.all(
      homes.map(async (one) => [
        { name: 'Chromium', page: await one.page() },
        { name: 'Firefox', page: await one.firefox() },
      ]),
    )
    const cases = pauses.flatMap((pause) => hosts.flatMap((host) => guests.map((guest) => ({ host, guest, pause }))))
    await Promise.all(
      cases.map(async ({ host, guest, pause }) => {
        const outcome = await pair(host, guest, pause)
        expect(outcome === 'connected', `${host.name} invites ${guest.name}, and accepts after ${pause} s: ${outcome}`)
      }),
    )
  },
  { limitMs: 900_000 },
)
