/** A pair's round trip jumps to 3 s, on the line of one or of both. Calls get slow, and nothing else happens. */
import { setTimeout as sleep } from 'node:timers/promises'
import { situation, timeline } from '../lab/index.js'
import { meet, withMailbox, writeFor } from '../lab/pair.js'

/** The delays of the leader's and the follower's line, ms each way, and which of the two holds the lock. */
const cases = [
  { name: 'both', delays: [750, 750], holds: 1 },
  { name: 'leader', delays: [1_500, 0], holds: 0 },
  { name: 'follower', delays: [0, 1_500], holds: 0 },
] as const

await situation(async ({ home, expect }) => {
  const desk = await home('desk')
  const story = async ({ name, delays, holds }: (typeof cases)[number]): Promise<void> => {
    const homeOf = (i: 0 | 1) => (delays[i] > 0 ? home(`${name}${i}`) : desk)
    const homes = await Promise.all([homeOf(0), homeOf(1)])
    const pages = await meet(name, homes)
    await pages[holds].evaluate(() => lab.hold('pen'))
    const writes = writeFor(pages, 50)
    await sleep(10_000)
    const at = Date.now()
    for (const i of [0, 1] as const) homes[i].line({ delayMs: delays[i] })
    const { rejected, longest } = await writes
    const isKept = await pages[holds].evaluate(() => !lab.lock.signal.aborted)
    const resets = (await Promise.all(pages.map((page) => page.seen()))).flat().filter(({ kind }) => kind === 'reset')
    console.log(await timeline(pages, at))
    expect(isKept, `${name}: the lock lasts`)
    expect(
      rejected.length + resets.length === 0,
      `${name}: ${rejected.length} rejected writes, ${resets.length} resets`,
    )
    // Chromium's data channel carries about 1 KB a second after the jump, and two writers need a little more.
    expect(longest < 30_000, `${name}: a write waits up to ${longest} ms`)
  }
  await Promise.all(cases.map(story))
}, withMailbox)
