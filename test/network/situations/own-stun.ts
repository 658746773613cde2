/** Two homes behind NAT, 80 ms apart, share a store. Their pages name a STUN server. */
import { distance, situation, stun, timeline } from '../lab/index.js'

await situation(async ({ home, expect }) => {
  const homes = await Promise.all([home('ann'), home('bob')])
  distance(homes, 80)
  const [ann, bob] = await Promise.all([homes[0].page(), homes[1].page()])
  const began = Date.now()
  await ann.enter('minutes', { iceServers: [stun] })
  await ann.evaluate(() => lab.room.store.set('title', 'Monday'))
  const joined = await bob.enter('minutes', { iceServers: [stun] })
  console.log(await timeline([ann, bob], began))
  expect(!joined.pending && !joined.error, `the second home joins: ${JSON.stringify(joined)}`)
  expect(await bob.evaluate(async () => (await lab.room.store.get('title'))?.value === 'Monday'), 'it reads the store')
})
