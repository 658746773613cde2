import { expect, it } from 'vitest'
import { systemClock } from '../../shared/system-clock.js'
import { noCache } from '../storage/cache.js'
import { TestStorage } from '../test-trip.js'
import { Box } from './box.js'
import { keysOf } from './seal.js'

it("[X2] a read that the page's own put overtakes still brings the other copies", async () => {
  const storage = new TestStorage()
  const open = () =>
    new Box({ storage, cache: noCache, outside: (work) => work }, keysOf('trip'), systemClock, () => {})
  const put = async (box: Box, stamp: string) =>
    box.put(await box.seal({ stamp, letter: Uint8Array.of(1), documents: [] }), [])
  const [own, other] = [open(), open()]
  await put(other, 'other')
  storage.before = (call) => call === 'get' && storage.calls.get === 1 && put(own, 'own')
  await own.read()
  expect(own.sound.map(({ content }) => content.stamp).sort()).toEqual(['other', 'own'])
})
