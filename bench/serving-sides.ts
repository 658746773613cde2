/** Comity and Hocuspocus behind one interface, for `serving.ts` and `room-cost.ts`. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join as joinPath } from 'node:path'
import process from 'node:process'
import WebSocket from 'ws'
import type { Awareness } from 'y-protocols/awareness'
import { Doc } from 'yjs'
import { serveGuests } from '../src/guests/index.js'
import { createSecret, join, roomAddress, visit } from '../src/node/index.js'
import { guestsKeyOf, keptKeyOf } from '../src/node/place.js'
import { createNodeRooms } from '../src/node/rooms.js'
import { Directory } from '../src/storage/lmdb/directory.js'
import { roomKeyOf } from '../src/storage/lmdb/identities.js'
import { ComityProvider, GuestProvider } from '../src/yjs/index.js'
import { hocuspocusVersion, installHocuspocus, loadHocuspocus } from './hocuspocus.js'
import { type KeeperProcess, startKeeperProcess } from './keeper-process.js'

export interface Member {
  readonly doc: Doc
  readonly awareness: Awareness
  /** Makes the room ready for `Side.read`. */
  invite(): Promise<unknown>
  leave(): Promise<void>
}

export interface Side {
  readonly name: string
  start(): Promise<KeeperProcess>
  write(url: string, room: string, text: string): Promise<void>
  /** Opens the room's document with a socket of its own. The first member makes the room. */
  enter(url: string, room: string): Promise<Member>
  /** Resolves when a reader has the room's text, with the function by which it leaves. */
  read(url: string, room: string): Promise<() => void>
  /** Stores one room again under these names, while the server is stopped. */
  copy(names: readonly string[]): Promise<void>
}

const whenFilled = (doc: Doc): Promise<unknown> => new Promise((resolve) => doc.getText().observe(resolve))

/** With `release` only the server is of that release. */
export function comitySide(folder: string, voters: 'all' | 'keepers' = 'all', release = ''): Side {
  const [directory, secrets] = [joinPath(folder, 'served'), joinPath(folder, 'secrets')]
  const tickets = new Map<string, string>()
  mkdirSync(secrets, { recursive: true })
  const known = new Map<string, string>()
  let members = 0
  const secretOf = async (name: string): Promise<string> => {
    const secret = known.get(name) ?? (await createSecret(name))
    if (!known.has(name))
      writeFileSync(joinPath(secrets, await roomAddress(name, secret)), JSON.stringify({ name, secret }))
    known.set(name, secret)
    return secret
  }
  return {
    name: voters === 'keepers' ? "voters: 'keepers'" : `Comity ${release}`.trim(),
    start: () => startKeeperProcess(directory, 'serving-server.ts', secrets, voters, release),
    async enter(url, name) {
      // The peers of a process share one socket for each URL.
      const signaling = `${url}?member=${++members}`
      const room = await createNodeRooms().join(name, {
        create: true,
        signaling,
        secret: await secretOf(name),
        webrtc: true,
        iceServers: [],
      })
      const { doc, awareness } = new ComityProvider(room, 'text', new Doc())
      const invite = async () => tickets.set(name, await serveGuests(room).invite())
      return { doc, awareness, invite, leave: () => room.leave() }
    },
    async write(signaling, name, text) {
      const secret = await secretOf(name)
      const room = await join(name, { create: true, signaling, secret, webrtc: false })
      const provider = new ComityProvider(room, 'text', new Doc())
      provider.doc.getText().insert(0, text)
      tickets.set(name, await serveGuests(room).invite())
      await provider.flush()
      await room.leave()
    },
    async read(signaling, name) {
      const guest = await visit(tickets.get(name) ?? '', { signaling, webrtc: false, onWaiting: () => {} })
      const { doc } = new GuestProvider(guest, 'text', new Doc())
      await whenFilled(doc)
      return () => {
        doc.destroy()
        guest.leave()
      }
    },
    async copy(names) {
      const disk = await Directory.open(directory)
      const model = disk.read((records) => records.list(['room', ...records.children(['room']).slice(0, 1)]))
      await disk.transact([], (records) => {
        for (const name of names) {
          for (const { key, value } of model) records.put([...roomKeyOf(name), ...key.slice(2)], value)
          records.put(keptKeyOf(name), name)
          records.put(guestsKeyOf(name), name)
        }
      })
      await disk.close()
    },
  }
}

/** Where a run with this folder installs Hocuspocus. */
export function hocuspocusFolder(folder: string): string {
  return process.env['COMITY_BENCH_HOCUSPOCUS'] ?? joinPath(folder, 'hocuspocus')
}

/** `folder` takes the packages, and `data` the database. */
export async function hocuspocusSide(folder: string, data: string): Promise<Side> {
  const packages = hocuspocusFolder(folder)
  const path = joinPath(data, 'hocuspocus.sqlite')
  installHocuspocus(packages)
  const { HocuspocusProvider, Database } = await loadHocuspocus(packages)
  const open = (url: string, name: string) => new HocuspocusProvider({ url, name, WebSocketPolyfill: WebSocket })
  return {
    name: `Hocuspocus ${hocuspocusVersion}`,
    start: () => startKeeperProcess(path, 'hocuspocus-server.ts', packages),
    async enter(url, name) {
      const provider = open(url, name)
      const { document: doc, awareness } = provider
      return { doc, awareness, invite: async () => {}, leave: async () => provider.destroy() }
    },
    async write(url, name, text) {
      const writer = open(url, name)
      writer.document.getText().insert(0, text)
      const reader = open(url, name)
      await whenFilled(reader.document)
      reader.destroy()
      writer.destroy()
    },
    async read(url, name) {
      const reader = open(url, name)
      await whenFilled(reader.document)
      return () => reader.destroy()
    },
    async copy(names) {
      const database = new Database(path)
      const insert = database.prepare('INSERT INTO documents (name, data) SELECT ?, data FROM documents LIMIT 1')
      database.exec('BEGIN')
      for (const name of names) insert.run(name)
      database.exec('COMMIT')
      database.close()
    },
  }
}
