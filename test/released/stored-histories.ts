/** Gives a trip of today's code the browsers and the box that `record-histories.ts` has recorded. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { deserialize } from 'node:v8'
import { gunzipSync } from 'node:zlib'
import type { JoinOptions } from '../../src/client/options.js'
import { planTrip } from '../../src/mailbox/test-trip.js'
import type { SimBrowser } from '../../src/simulation/doubles/browser.js'
import type { History, HistoryName } from './record-histories.js'
import { writeDevice } from './stored-devices.js'

/** No page is open, and each browser is online. `usual` is as for `planTrip`. */
export async function resumeTrip(name: HistoryName, usual: JoinOptions = {}, release = '0.15.0') {
  const file = readFileSync(join(import.meta.dirname, `histories-${release}.v8.gz`))
  const history: History = structuredClone(deserialize(gunzipSync(file))[name])
  const { secret } = history
  const trip = await planTrip('/signal', {}, { secret, ...usual })
  const { network, doubles } = trip
  await network.advance(history.now)
  for (const [user, device] of Object.entries(history.devices)) {
    doubles.browsers.set(user, device.id)
    // A browser has storage from its first page on.
    network.goOffline(user)
    const { crash } = await trip.open(user, { until: 'local' })
    const browser = doubles.seats().at(-1)?.browser as SimBrowser
    await crash()
    await writeDevice(doubles.world, browser, device)
    network.goOnline(user)
  }
  for (const [box, copies] of history.boxes) doubles.mailbox.boxes.set(box, copies)
  return { ...trip, secret, history }
}
