/** Copies, storages and servers for the tests of mailboxes. */
import { createHash } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import type { Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { askForPass, type PassState } from '../../mailbox/storage/pass.js'
import type { MailboxStorage } from '../../shared/mailbox.js'
import { addressProvedBy } from '../../shared/secret-proof.js'
import { createSignalingServer, type SignalingServer, type SignalingServerOptions } from '../server/server.js'
import type { BoxStore, Sha256 } from './store.js'

export const box = 'b'.repeat(32)
export const sha256: Sha256 = (data) => createHash('sha256').update(data).digest('hex')

export interface Copy {
  readonly id: string
  readonly bytes: Uint8Array
}

export function copyOf(text: string, length: number = text.length): Copy {
  const bytes = new Uint8Array(Buffer.alloc(length, text))
  return { id: sha256(bytes), bytes }
}

export function put(storage: MailboxStorage, { id, bytes }: Copy, ...replaced: Copy[]): Promise<void> {
  return storage.put(
    box,
    id,
    bytes,
    replaced.map(({ id }) => id),
  )
}

export class MemoryStore implements BoxStore {
  readonly boxes = new Map<string, Map<string, Uint8Array>>()

  get bytes(): number {
    return [...this.boxes.values()]
      .flatMap((copies) => [...copies.values()])
      .reduce((sum, { length }) => sum + length, 0)
  }

  async list(name: string): Promise<string[]> {
    return [...(this.boxes.get(name)?.keys() ?? [])]
  }

  async sizes(name: string): Promise<Map<string, number>> {
    return new Map([...(this.boxes.get(name) ?? [])].map(([id, { length }]) => [id, length]))
  }

  async get(name: string, id: string): Promise<Uint8Array | undefined> {
    return this.boxes.get(name)?.get(id)
  }

  /** Takes a moment, and would remove a copy that replaces itself, as a careless storage does. */
  async put(name: string, id: string, bytes: Uint8Array, replaces: string[]): Promise<void> {
    await Promise.resolve()
    const copies = new Map(this.boxes.get(name)).set(id, bytes)
    for (const old of replaces) copies.delete(old)
    this.boxes.set(name, copies)
  }
}

/** A folder that is removed after the test. */
export function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'comity-mailbox-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

/** A signaling server on loopback that is closed after the test. */
export async function start(options: SignalingServerOptions): Promise<SignalingServer> {
  const server = await createSignalingServer({ host: '127.0.0.1', port: 0, ...options })
  onTestFinished(() => server.close())
  return server
}

/** Lets an HTTP server listen on loopback until the test ends. Resolves with its origin. */
export async function listen(server: Server): Promise<string> {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => server.close().closeAllConnections())
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

/** The address of a private room, one for each hex digit. */
export function privateRoom(digit: string): string {
  return addressProvedBy(digit.repeat(128))
}

/** A member's request in a `privateRoom`, with the proof of its secret. */
export function changePass(url: string, room: string, token: string, next: string | null): Promise<PassState> {
  const digit = [...'0123456789abcdef'].find((digit) => privateRoom(digit) === room)
  return askForPass({ url, room, token, next, ...(digit && { proof: digit.repeat(128) }) })
}
