/** What the tests of a recorded browser (`record-browser.ts`) share. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { deserialize } from 'node:v8'
import { gunzipSync } from 'node:zlib'
import type { Merges } from '../../src/contract/merges.js'
import { observeSaving } from '../../src/mailbox/index.js'
import { planWitnessedTrip } from '../../src/mailbox/test-trip.js'
import type { Seat } from '../../src/testing/room.js'
import type { RecordedBrowser } from './record-browser.js'

export function browserOf(release: string): RecordedBrowser {
  return structuredClone(deserialize(gunzipSync(readFileSync(join(import.meta.dirname, `browser-${release}.v8.gz`)))))
}

/** Ann returns to a room of her own, and her browser has that record of merges. */
export async function returnWith(merges?: Merges) {
  const trip = await planWitnessedTrip()
  const seat = () => trip.doubles.seats().at(-1) as Seat
  const { browser } = await trip.visit('ann', ({ set }) => set('note', 'Note: of Ben').then(seat))
  browser.merges = merges
  const ann = await trip.enter('ann')
  return { ...trip, ...ann, browser, thread: seat().thread, saving: observeSaving(ann.room) }
}
