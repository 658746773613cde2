/** A holder moves from Wi-Fi to a line with a round trip of 700 ms, as leader and as follower, and keeps her lock. */
import { setTimeout as sleep } from 'node:timers/promises'
import { situation, timeline } from '../lab/index.js'
import { meet, withMailbox, writeFor } from '../lab/pair.js'

await situation(async ({ home, expect }) => {
  const desk = await home('desk')
  const story = async (role: 'leader' | 'follower'): Promise<void> => {
    const phone = await home(role)
    phone.line({ delayMs: 10 })
    const pages = await meet(role, role === 'leader' ? [phone, desk] : [desk, phone])
    const holder = pages[role === 'leader' ? 0 : 1]
    await holder.evaluate(() => lab.hold('pen'))
    const writes = writeFor(pages, 30)
    await sleep(8_000)
    const at = await phone.move(100, { delayMs: 350 })
    const { rejected, longest } = await writes
    const isKept = await holder.evaluate(() => !lab.lock.signal.aborted)
    console.log(await timeline(pages, at))
    expect(isKept, `the ${role} keeps her lock`)
    expect(rejected.length === 0, `${role}: ${rejected.length} writes are rejected, and one waits ${longest} ms`)
  }
  await Promise.all([story('leader'), story('follower')])
}, withMailbox)
