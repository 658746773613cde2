/** A newcomer on a line of 2 Mbit/s with a buffer of 1 s loads nearly 8 MiB: as log, as snapshot, and as variables. */
import { distance, type Home, type HomePage, situation, stun, timeline } from '../lab/index.js'

const kbit = 2_000
const [values, valueBytes] = [136, 60_000]
const lineMs = (values * valueBytes * 8) / kbit
const options = { iceServers: [stun] }

function fill(page: HomePage, kind: string): Promise<void> {
  return page.evaluate(
    async ({ kind, values, valueBytes }) => {
      const { room } = lab
      for (let i = 0; i < values; i++) {
        const value = crypto.getRandomValues(new Uint8Array(valueBytes))
        await (kind === 'variables' ? room.variable(`v/${i}`).set(value) : room.store.set(`v/${i}`, value))
      }
      // So many entries make the leader compact its log.
      if (kind === 'snapshot') await Promise.all(Array.from({ length: 1_100 }, (_, i) => room.store.set('count', i)))
    },
    { kind, values, valueBytes },
  )
}

/** The bytes of all IP packets that have come over the home's line. */
function receivedBytes({ namespace }: Home): number {
  const [, bytes, packets] = /eth\d+:\s*(\d+)\s+(\d+)/.exec(namespace.run('cat', '/proc/net/dev')) ?? []
  const ethernetHeader = 14
  return Number(bytes) - ethernetHeader * Number(packets)
}

await situation(
  async ({ home, expect }) => {
    const [office, cabin] = await Promise.all([home('office'), home('cabin')])
    distance([office, cabin], 80)
    cabin.line({ kbit, queueMs: 1_000 })
    for (const kind of ['log', 'snapshot', 'variables']) {
      const pages = await Promise.all([office.page(), office.page(), cabin.page()])
      const [ann, bob, newcomer] = pages
      await ann.enter(kind, options)
      await bob.enter(kind, options)
      await fill(ann, kind)
      const bytesBefore = receivedBytes(cabin)
      const began = Date.now()
      await newcomer.enter(kind, options, 4 * lineMs)
      const hasLast = await newcomer.evaluate(
        async (name) => {
          const variable = lab.room.variable(name)
          await variable.synced
          return (variable.current ?? (await lab.room.store.get(name))) !== undefined
        },
        `v/${values - 1}`,
      )
      const ms = Date.now() - began
      console.log(
        `${kind}: the line carried ${((receivedBytes(cabin) - bytesBefore) / (values * valueBytes)).toFixed(2)} times the values' bytes`,
      )
      const seen = (await Promise.all(pages.map((page) => page.seen()))).flat().filter(({ at }) => at >= began)
      const alarms = seen.filter((one) => one.kind === 'error' || (one.kind === 'status' && one.text === 'no-quorum'))
      const leaders = seen.filter((one) => one.kind === 'leader').length
      const steps = seen.filter((one) => one.kind === 'progress').length
      const isInTime = ms <= 1.25 * lineMs
      if (!isInTime || alarms.length > 0 || leaders > 1) console.log(await timeline(pages, began))
      expect(hasLast && isInTime, `${kind}: loaded in ${ms} ms, ${(ms / lineMs).toFixed(2)} times the line's time`)
      expect(alarms.length === 0, `${kind}: ${alarms.length} false events`)
      expect(leaders === 1, `${kind}: ${leaders - 1} changes of the leader`)
      expect(steps >= 10, `${kind}: ${steps} progress events`)
      await Promise.all(pages.map((page) => page.close()))
    }
  },
  { limitMs: 600_000 },
)
