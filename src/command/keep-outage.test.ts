import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { join as joinPath } from 'node:path'
import process from 'node:process'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { freePort } from '../../scripts/port.js'
import { forget, join, type Room } from '../node/index.js'
import { createSignalingServer } from '../signaling/index.js'
import { Keepers } from './test-keeper.js'

let keepers: Keepers
beforeEach(() => {
  keepers = new Keepers()
})
afterEach(() => keepers.dispose())

const patiently = { timeout: 60_000 }
const book = (room: Room): Promise<boolean> => room.store.compareAndSet('seat', { revision: 0 }, room.peerId)
const keep = (signaling: string, room = 'hall') =>
  keepers.run('keep', keepers.directory, '--signaling', signaling, '--room', room)

async function serve(): Promise<string> {
  const server = await createSignalingServer({ port: 0, host: '127.0.0.1', limits: { roomLeftMs: 100 } })
  onTestFinished(() => server.close())
  return server.url
}

/** Ann wins the seat in a kept room and leaves. Then the keeper gets that signal. */
async function desert(signaling: string, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
  const keeper = await keep(signaling)
  const ann = await join('hall', { create: true, signaling, webrtc: false })
  await vi.waitFor(() => expect(ann.members.current.find(({ keeper }) => keeper)?.peerId).toBe(ann.leader), patiently)
  expect(await book(ann)).toBe(true)
  await ann.leave()
  await keeper.stop(signal)
}

/** Resolves with Ben's booking once he has heard why he waits. */
async function waitingBen(signaling: string): Promise<{ booked: Promise<boolean> }> {
  const onWaiting = vi.fn()
  const booked = join('hall', { create: true, signaling, webrtc: false, onWaiting }).then((ben) =>
    book(ben).finally(() => ben.leave()),
  )
  const told = { reason: 'no-member', missing: [], message: expect.stringContaining('a keeper has stored this room') }
  const heard = vi.waitFor(() => expect(onWaiting).toHaveBeenCalledWith(told), 30_000)
  expect(await Promise.race([booked.then(() => 'founded'), heard.then(() => 'waits')])).toBe('waits')
  return { booked }
}

/** For tests that stop a command by a signal. Windows ends a process without telling it. */
const withSignals = it.skipIf(process.platform === 'win32')

describe('[M7] while `comity keep` is down', { timeout: 120_000 }, () => {
  withSignals('a newcomer waits, also after a restart of the server, and then finds the seat taken', async () => {
    const signal = (port: string) =>
      keepers.run('signal', '--host', '127.0.0.1', '--port', port, '--state', joinPath(keepers.folder, 'state'))
    const server = await signal(String(await freePort()))
    const { line: signaling } = server
    await desert(signaling, 'SIGTERM')
    await server.stop('SIGTERM')
    await signal(new URL(signaling).port)
    const { booked } = await waitingBen(signaling)
    await keep(signaling)
    expect(await booked).toBe(false)
  })

  it('after a crash, `comity free` lets the newcomer found the room', async () => {
    const signaling = await serve()
    await desert(signaling, 'SIGKILL')
    const { booked } = await waitingBen(signaling)
    const { line, exited } = await keepers.run('free', 'hall', '--signaling', signaling)
    expect([line, await exited]).toEqual([`${signaling}/ has freed the name`, 0])
    expect(await booked).toBe(true)
  })

  withSignals('a room that forget() deletes is free when the keeper has started, also without that room', async () => {
    const signaling = await serve()
    await desert(signaling, 'SIGTERM')
    await forget('hall', { directory: keepers.directory, acceptDataLoss: true })
    const { booked } = await waitingBen(signaling)
    await keep(signaling, 'another room')
    expect(await booked).toBe(true)
  })
})

it('`comity free` names a mistake, and a server that does not answer', async () => {
  const closing = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1')
  onTestFinished(() => void closing.close())
  await once(closing, 'listening')
  const signaling = ['--signaling', `ws://127.0.0.1:${(closing.address() as AddressInfo).port}`]
  for (const [args, text] of [
    [signaling, 'expected one room'],
    [['hall', ...signaling], 'has not freed the name: '],
  ] as const) {
    const { exited, errors } = await keepers.run('free', ...args)
    expect([await exited, errors().split('\n')]).toEqual([1, [expect.stringContaining(text), '']])
  }
})
