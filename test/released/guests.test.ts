/** Guests of this tree meet their member through the server of the previous release. */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, it, onTestFinished } from 'vitest'
import { serveGuests } from '../../src/guests/index.js'
import * as today from '../../src/node/index.js'
import type * as signaling from '../../src/signaling/index.js'
import { buildRelease, isInHistory, previousRelease } from './builds.js'

it.for([previousRelease].filter(isInHistory))(
  '[U5] a guest gets a direct link through a server of %s',
  { timeout: 600_000 },
  async (release) => {
    const entry = pathToFileURL(join(await buildRelease(release), 'signaling/index.js')).href
    const old: typeof signaling = await import(/* @vite-ignore */ entry)
    const server = await old.createSignalingServer({ port: 0, host: '127.0.0.1', settleMs: 0 })
    onTestFinished(() => server.close())
    const options = { signaling: server.url, webrtc: true, onWaiting: () => {} }
    const room = await today.join('hall', { create: true, ...options, secret: await today.createSecret('hall') })
    onTestFinished(() => room.leave())
    const guests = serveGuests(room)
    guests.share('title', room.variable('title'))
    const table = await today.visit(await guests.invite(), options)
    onTestFinished(() => table.leave())

    await expect.poll(() => server.metrics().peers, { timeout: 60_000 }).toBe(2)
    room.variable('title').set('Minutes')

    await expect.poll(() => table.observe('title').current, { timeout: 60_000 }).toBe('Minutes')
  },
)
