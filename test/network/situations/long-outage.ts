/** Lines drop all packets for over a minute. The move that the opponent has made meanwhile shows within 8 s. */
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'
import { situation, timeline } from '../lab/index.js'
import { meet, withMailbox } from '../lab/pair.js'

/** The lengths of the outages, s. They end at different ages of a dial. */
const outages = (process.env['OUTAGES'] ?? '64,71,108').split(',').map(Number)

await situation(
  async ({ home, expect }) => {
    const desk = await home('desk')
    const story = async (seconds: number): Promise<void> => {
      const phone = await home(`phone${seconds}`)
      phone.line({ delayMs: 25 })
      const [opponent, player] = await meet(`game${seconds}`, [desk, phone])
      const shown = player.evaluate(
        () =>
          new Promise<number>((resolve) => {
            lab.room.store.observe('move').subscribe((entry) => entry?.value && resolve(Date.now()))
          }),
      )
      await sleep(6_000)
      const at = Date.now()
      phone.line({ loss: 1 })
      await Promise.all([sleep(seconds * 1_000), opponent.evaluate(() => lab.room.store.set('move', 'e4'))])
      const back = Date.now()
      phone.line({ loss: 0 })
      const ms = (await shown) - back
      console.log(await timeline([player], at))
      expect(ms < 8_000, `after ${seconds} s without packets, the move shows after ${ms} ms`)
    }
    await Promise.all(outages.map(story))
  },
  { ...withMailbox, limitMs: 180_000 + Math.max(...outages) * 1_000 },
)
