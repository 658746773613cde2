import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { networkInterfaces } from 'node:os'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createSignalingServer, type SignalingServerOptions } from '../signaling/index.js'
import { temporaryPath } from '../storage/lmdb/test-directories.js'
import { nativeIceServers, usableIceServers } from './ice-servers.js'
import type { NodeJoinOptions, Room } from './index.js'
import { createNodeRooms } from './rooms.js'

const hasIPv6 = Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === '::1'))
const login = { username: '17:ann', credential: 'a/b=' }
const patiently = { timeout: 30_000 }

async function serve(options: SignalingServerOptions = {}) {
  const server = await createSignalingServer({ host: '127.0.0.1', port: 0, ...options })
  onTestFinished(() => server.close())
  return server
}

async function enter(options: NodeJoinOptions): Promise<Room> {
  const room = await createNodeRooms().join('room', {
    create: true,
    ...options,
    signal: AbortSignal.timeout(patiently.timeout),
  })
  onTestFinished(() => room.leave())
  return room
}

/** The links between two peers that have no relay. */
async function linksOf(options: NodeJoinOptions): Promise<string[]> {
  await enter({ ...options, serverRelay: false })
  const second = await enter({ ...options, serverRelay: false })
  return second.members.current.flatMap(({ link }) => link ?? [])
}

function catchWarnings(): string[] {
  const warnings: string[] = []
  const warn = vi.spyOn(console, 'warn').mockImplementation((text) => void warnings.push(text))
  onTestFinished(() => warn.mockRestore())
  return warnings
}

const turn = { hostname: '127.0.0.1', port: 3478, username: '17:ann', password: 'a/b=', relayType: 'TurnUdp' }

it.each([
  [
    { urls: ['stun:127.0.0.1', 'turn:127.0.0.1?transport=udp'], ...login },
    [{ hostname: '127.0.0.1', port: 3478 }, turn],
  ],
  [{ urls: 'TURN:17%3Aann:a%2Fb%3D@127.0.0.1' }, [turn]],
  [{ urls: '127.0.0.1:5' }, [{ hostname: '127.0.0.1', port: 5 }]],
])('gives the library %j', (server, native) => {
  expect(nativeIceServers(usableIceServers([server]))).toEqual(native)
})

it.each([
  [null, ': expected an object with urls'],
  [{ urls: 'stun:127.0.0.1:70000' }, ' "stun:127.0.0.1:70000": expected a URL'],
  [{ urls: 'stun:a\nb' }, ' "stun:a\\nb": expected a URL'],
  [{ urls: 'turn:127.0.0.1' }, ' "turn:127.0.0.1": a TURN server needs a username'],
  [{ urls: 'turns:ann:secret@127.0.0.1' }, ' "turns:127.0.0.1": node-datachannel has no STUN or TURN over TLS'],
])('skips %j and says why', (server, text) => {
  const warnings = catchWarnings()
  expect(usableIceServers([server as RTCIceServer])).toEqual([])
  expect(warnings).toEqual([expect.stringContaining(`skips the ICE server${text}`)])
})

it('links directly with the servers that it can use, and names each other one once', async () => {
  const warnings = catchWarnings()
  const skipped = ['stuns:127.0.0.1:1', 'turns:127.0.0.1:2', 'turn:127.0.0.1:3?transport=tcp', 'stun:[::1]:4']
  const server = await serve({ stun: { host: '127.0.0.1', port: 0 }, iceServers: [{ urls: skipped, ...login }] })
  expect(await linksOf({ signaling: server.url })).toEqual(['webrtc'])
  await expect.poll(() => server.metrics().stunAnswers, patiently).toBeGreaterThan(0)
  const told = warnings.filter((text) => text.includes('skips'))
  expect(told.sort()).toEqual(skipped.sort().map((url) => expect.stringContaining(`the ICE server "${url}"`)))
})

it.skipIf(!hasIPv6)('asks a STUN server at an IPv6 address', async () => {
  const server = await serve({ host: '::1', stun: { host: '::1', port: 0 } })
  expect(await linksOf({ signaling: server.url })).toEqual(['webrtc'])
  await expect.poll(() => server.metrics().stunAnswers, patiently).toBeGreaterThan(0)
})

it.skipIf(!hasIPv6)('asks a TURN server at an IPv6 address', async () => {
  const socket = createSocket('udp6').bind(0, '::1')
  onTestFinished(() => void socket.close())
  await once(socket, 'listening')
  const asked = once(socket, 'message')
  const iceServers = [{ urls: `turn:[::1]:${socket.address().port}`, ...login }]
  expect(await linksOf({ signaling: (await serve()).url, iceServers })).toEqual(['webrtc'])
  const allocateRequest = 3
  expect((await asked)[0].readUInt16BE(0)).toBe(allocateRequest)
})

// Other systems have only 127.0.0.1 on their loopback.
it.runIf(process.platform === 'linux')("lets a server's keeper ask STUN at the host that its pages dial", async () => {
  const host = '127.0.0.2'
  const server = await serve({ host, stun: { host, port: 0 }, keep: { directory: temporaryPath() } })
  // The page asks no server, so each request is the keeper's.
  await enter({ signaling: server.url, iceServers: [] })
  await expect.poll(() => server.metrics().stunAnswers, patiently).toBeGreaterThan(0)
})
