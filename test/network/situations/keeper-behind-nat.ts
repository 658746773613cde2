/** The server has only a private address, which its provider maps to the public one. A home links directly with its keeper. */
import { situation, timeline, until } from '../lab/index.js'

await situation(
  async ({ home, expect }) => {
    const ann = await (await home('ann')).page()
    const began = Date.now()
    await ann.enter('minutes', {})
    const isDirect = () => ann.evaluate(() => lab.room.members.current.some(({ link }) => link === 'webrtc'))
    expect(await until(isDirect, 30_000), 'the page has a direct link to the keeper')
    console.log(await timeline([ann], began))
  },
  { coturn: false, isBehindNat: true, signalArgs: ['--stun', '3478', '--keep', 'kept', '--public'] },
)
