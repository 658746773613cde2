/** Asks signaling servers to forget that a room has a keeper, so that a page may found it again (M7). */
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import WebSocket from 'ws'
import type { KeeperDirectory } from '../keeper/keep-directory.js'
import { hideLogin } from '../signaling/client/login.js'
import { type Enter, type Freeing, parseServerMessage, signalingVersion } from '../signaling/protocol.js'

/** How long a server has to answer, ms: a handshake and a round trip on a bad link. */
const answerWithin = 10_000
/** The pause before a keeper asks a server again that did not answer, ms: about one restart of a server. */
const askAgainAfter = 5_000

const freeings: readonly string[] = ['freed', 'unknown', 'online', 'stored'] satisfies Freeing[]

export interface FreeRequest {
  /** The name of an open room, or the address of a private one. */
  readonly address: string
  /** Frees the name only if this is the room's keeper. Default: any keeper. */
  readonly browserId?: string
  readonly token: string | undefined
  readonly signal?: AbortSignal
}

/**
 * Resolves with the server's answer. Rejects with an `Error` that names the cause if the server refuses the client or
 * does not answer.
 */
export function freeName(url: string, { address, browserId, token, signal }: FreeRequest): Promise<Freeing> {
  const socket = new WebSocket(url)
  let end = (): void => {}
  return new Promise<Freeing>((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error(`did not answer within ${answerWithin} ms`)), answerWithin)
    const abort = (): void => reject(signal?.reason)
    signal?.addEventListener('abort', abort)
    end = () => {
      clearTimeout(timer)
      signal?.removeEventListener('abort', abort)
      socket.terminate()
    }
    socket.on('open', () => {
      const id = randomUUID()
      const enter: Enter = {
        type: 'enter',
        version: signalingVersion,
        room: address,
        peerId: id,
        browserId: id,
        ...(token !== undefined && { token }),
        frees: browserId === undefined ? {} : { browserId },
      }
      socket.send(JSON.stringify(enter))
    })
    socket.on('message', (data) => {
      const parsed = parseServerMessage(data.toString())
      if (!parsed.ok) reject(new Error('is no signaling server'))
      else if (parsed.message.type === 'error') reject(new Error(`${parsed.message.code}: ${parsed.message.message}`))
    })
    socket.on('close', (code, bytes) => {
      const reason = bytes.toString()
      if (freeings.includes(reason)) resolve(reason as Freeing)
      else reject(new Error(`closed with ${code}${reason && ` (${reason})`}`))
    })
    // For a host with several addresses, Node's error has a code and no message.
    socket.on('error', ({ message, code }: NodeJS.ErrnoException) => reject(new Error(message || code)))
  }).finally(() => end())
}

export interface FreeDeletedOptions {
  readonly urls: readonly string[]
  readonly tokenOf: (address: string) => string | undefined
  readonly log: (line: string) => void
  readonly signal: AbortSignal
}

/**
 * Frees the names of the kept rooms that `forget` has deleted from the directory. Resolves when each server has
 * answered for each room, or after `signal`. Never rejects.
 */
export async function freeDeletedNames(directory: KeeperDirectory, options: FreeDeletedOptions): Promise<void> {
  try {
    const rooms = directory.deletedRooms()
    // One server that is down does not hold up the others.
    await Promise.all(
      options.urls.map(async (url) => {
        for (const room of rooms) await freeInTheEnd(url, room, options)
      }),
    )
    for (const room of rooms) await directory.unlistDeleted(room)
  } catch (error) {
    if (!options.signal.aborted) options.log(`the names of deleted rooms were not freed: ${(error as Error).message}`)
  }
}

async function freeInTheEnd(
  url: string,
  room: Pick<FreeRequest, 'address' | 'browserId'>,
  { tokenOf, log, signal }: FreeDeletedOptions,
): Promise<void> {
  for (let tries = 0; ; tries++) {
    try {
      await freeName(url, { ...room, token: tokenOf(room.address), signal })
      return
    } catch (error) {
      signal.throwIfAborted()
      const name = JSON.stringify(room.address)
      if (tries === 0)
        log(`the deleted room ${name} keeps its name until ${hideLogin(url)} answers: ${(error as Error).message}`)
      await sleep(askAgainAfter, null, { signal })
    }
  }
}
