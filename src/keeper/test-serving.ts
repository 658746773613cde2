/** For tests: a server whose keeper runs an app, with its editors and guests on loopback. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join as joinPath } from 'node:path'
import { expect, onTestFinished, vi } from 'vitest'
import * as Y from 'yjs'
import { createSecret, type NodeJoinOptions, type NodeVisitOptions, roomAddress, visit } from '../node/index.js'
import { createNodeRooms } from '../node/rooms.js'
import {
  createSignalingServer,
  type KeepOptions,
  type ServedRoom,
  type SignalingServerOptions,
} from '../signaling/index.js'
import { ComityProvider, GuestProvider } from '../yjs/index.js'

export const until = (check: () => unknown): Promise<unknown> => vi.waitFor(check, { timeout: 60_000, interval: 10 })

export async function shareBoard({ room, guests, document }: ServedRoom): Promise<void> {
  guests.share('title', room.variable('title'))
  guests.shareDocument('text', await document('text'), { mayEdit: ({ role }) => role === 'author' })
}

/** All of it ends with the test. */
export async function startOffice(first: Partial<KeepOptions> = {}, options: SignalingServerOptions = {}) {
  const folder = mkdtempSync(joinPath(tmpdir(), 'comity-serving-'))
  const directory = joinPath(folder, 'rooms')
  const secrets = new Map<string, { name: string; secret: string }>()
  const lines: string[] = []
  const endings: (() => unknown)[] = []
  const start = (keep: Partial<KeepOptions>) =>
    createSignalingServer({
      ...options,
      port: 0,
      host: '127.0.0.1',
      keep: {
        directory,
        secretOf: (address) => secrets.get(address) ?? null,
        log: (line) => void lines.push(line),
        serve: shareBoard,
        ...keep,
        limits: { lingerMs: 20, ...keep.limits },
      },
    })
  const admission = options.userOf ? 'server' : 'any'
  let server = await start(first)
  onTestFinished(async () => {
    vi.restoreAllMocks()
    for (const end of endings.reverse()) await end()
    await server.close()
    rmSync(folder, { recursive: true })
  }, 60_000)

  function follow<P extends ComityProvider | GuestProvider>(provider: P) {
    const errors: Error[] = []
    ;(provider as ComityProvider).on('error', (error) => errors.push(error))
    endings.push(() => provider.doc.destroy())
    const text = provider.doc.getText()
    return { provider, text, errors, shows: (wanted: string) => until(() => expect(text.toString()).toBe(wanted)) }
  }

  async function edit(address: string, options: NodeJoinOptions = {}) {
    const { name = address, ...access } = secrets.get(address) ?? {}
    const room = await createNodeRooms().join(name, {
      create: true,
      signaling: server.url,
      webrtc: false,
      admission,
      ...access,
      ...options,
    })
    endings.push(() => room.leave())
    return { room, ...follow(new ComityProvider(room, 'text', new Y.Doc())) }
  }

  return {
    folder,
    directory,
    secrets,
    lines,
    edit,
    get server() {
      return server
    },
    async restart(keep: Partial<KeepOptions> = first) {
      await server.close()
      server = await start(keep)
    },
    /** An editor makes a room whose title and text are its name, and leaves. */
    async found(name = 'board', role = 'reader') {
      const secret = await createSecret(name)
      const address = await roomAddress(name, secret)
      secrets.set(address, { name, secret })
      const { room, text, provider } = await edit(address)
      text.insert(0, name)
      await Promise.all([room.variable('title').set(name, { acks: 1 }), provider.flush()])
      const ticket = await server.withRoom(address, ({ guests }) => guests.invite({ role }))
      await room.leave()
      return { address, secret, ticket }
    },
    async look(ticket: string, options: Partial<NodeVisitOptions> = {}) {
      const stop = new AbortController()
      endings.push(() => stop.abort())
      const guest = await visit(ticket, {
        signaling: server.url,
        webrtc: false,
        signal: stop.signal,
        onWaiting: () => {},
        onError: () => {},
        ...options,
      })
      endings.push(() => guest.leave())
      return { guest, ...follow(new GuestProvider(guest, 'text', new Y.Doc())) }
    },
    allClosed: () =>
      until(() => expect(server.metrics()).toMatchObject({ keptOpenRooms: 0, peers: 0, keptOpenDocuments: 0 })),
  }
}
