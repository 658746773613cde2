/** Counts the round trips of a join, on lines so long that the machine's own time matters little. */
import { distance, type HomePage, situation, stun, timeline } from '../lab/index.js'

/** Long, yet below the half second after which a new SCTP association retransmits. */
const roundTripMs = 400
/** More than this means that a step waits for another one again. */
const tripsMax = 16

function noteScripts(page: HomePage): Promise<void> {
  return page.evaluate(() => {
    const observer = new PerformanceObserver((list) => {
      for (const { name, duration } of list.getEntries()) lab.note('loaded', `${name} in ${Math.round(duration)} ms`)
    })
    observer.observe({ type: 'resource' })
  })
}

await situation(async ({ home, expect }) => {
  const homes = await Promise.all([home('ann'), home('bob')])
  const options = { iceServers: [stun], serverRelay: false }
  const ann = await homes[0].page()
  await ann.enter('minutes', options)
  distance(homes, roundTripMs)
  for (const visit of ['second', 'third']) {
    const bob = await homes[1].page()
    await noteScripts(bob)
    const began = Date.now()
    const { ms, error } = await bob.enter('minutes', options)
    console.log(await timeline([ann, bob], began))
    const trips = ms / roundTripMs
    expect(!error && trips <= tripsMax, `the ${visit} browser joins in ${trips.toFixed(1)} round trips, with no cache`)
  }
})
