/** Two homes that cannot connect and have no relay: both hear why, and no lock gets a second holder. */
import { distance, type HomePage, situation, stun, timeline, turn, until } from '../lab/index.js'

const find = async (page: HomePage, kind: string, text: string) =>
  (await page.seen()).find((one) => one.kind === kind && one.text.includes(text))
const recover = (page: HomePage): Promise<string> =>
  page.evaluate(() => lab.room.recover({ acceptDataLoss: true }).then(() => 'recovered', String))

await situation(async ({ home, expect }) => {
  const homes = await Promise.all([home('ann'), home('bob')])
  distance(homes, 80)
  const cases = [
    ['no-ice-servers', [], {}],
    ['nat', [stun], { nat: 'symmetric' }],
    ['turn-refused', [turn('udp', -60)], { nat: 'symmetric' }],
    ['udp-blocked', [stun], { udp: false }],
  ] as const
  for (const [reason, iceServers, firewall] of cases) {
    homes[1].firewall(firewall)
    const [ann, bob] = await Promise.all([homes[0].page(), homes[1].page()])
    const options = { iceServers: [...iceServers], serverRelay: false }
    await ann.enter(reason, options)
    const began = Date.now()
    const { pending } = await bob.enter(reason, options, 11_000)
    console.log(await timeline([ann, bob], began))
    for (const [page, kind] of [
      [ann, 'error'],
      [bob, 'error'],
      [bob, 'waiting'],
    ] as const) {
      const heard = await find(page, kind, kind === 'error' ? `connection ${reason}:` : `"cause":"${reason}"`)
      expect(heard !== undefined, `${page.label} hears ${reason} (${kind}) after ${heard && heard.at - began} ms`)
    }
    expect(pending === true && (await recover(bob)).includes('is online'), 'join waits, and recover() is refused')
    await Promise.all([ann.close(), bob.close()])
  }

  homes[1].firewall({ nat: 'cone', udp: true })
  const [ann, bob] = await Promise.all([homes[0].page(), homes[1].page()])
  for (const page of [ann, bob]) await page.enter('lid', { iceServers: [stun], serverRelay: false })
  await ann.evaluate(() => lab.hold('text'))
  await bob.waitForFunction(() => lab.room.members.current.every(({ role }) => role === 'voter'))
  const began = Date.now()
  homes[1].firewall({ udp: false })
  expect(!(await until(async () => (await recover(bob)) === 'recovered', 6_000)), 'no moment of a break lets it fork')
  expect(await until(async () => Boolean(await find(bob, 'waiting', 'udp-blocked')), 20_000), 'a later block is named')
  expect((await recover(bob)).includes('is online'), 'recover() is refused while the leader answers')
  homes[0].line({ loss: 1 })
  const result = await recover(bob)
  console.log(await timeline([ann, bob], began))
  expect(result === 'recovered', `recover() goes on without a sleeping leader that signaling lists: ${result}`)
})
