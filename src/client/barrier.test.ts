import { expect, it } from 'vitest'
import { arrivalsNeeded } from '../machine/barrier/phase.js'
import type { Barrier } from '../machine/barrier/state.js'
import { RoomBarrier } from './barrier.js'
import { RoomConnection } from './page/connection/connection.js'
import { TestClock, TestPort, testScope } from './test-port.js'

it('a threshold of k / n needs k of n parties, for every k and n', () => {
  for (let parties = 1; parties <= 256; parties++) {
    const [connection, port] = [new RoomConnection(new TestClock()), new TestPort()]
    connection.attach(port)
    const counts = Array.from({ length: parties }, (_, i) => i + 1)
    for (const k of counts) void new RoomBarrier(testScope(connection), 'b', { parties, threshold: k / parties }).wait()
    const sent = port.requests('barrier.wait').map(({ command }) => ({ ...command, size: 0 }) as unknown as Barrier)
    expect(sent.map(arrivalsNeeded)).toEqual(counts)
  }
})
