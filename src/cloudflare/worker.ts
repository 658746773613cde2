/** The Worker in front of the app's one Durable Object. */
import { answerOf } from '../signaling/mailbox/handler.js'
import { mayHavePass, unknownNameMessage } from '../signaling/mailbox/passes.js'
import { isMailboxUrl } from '../signaling/mailbox-protocol.js'
import { roomLengthMax } from '../signaling/protocol.js'
import { idOf } from '../signaling/server/logins.js'
import type { Fetcher } from './platform.js'

/** The Worker's bindings. `COMITY` is that of the class from `createServerObject`. */
export interface WorkerEnv {
  readonly COMITY: { getByName(name: string): Fetcher }
}

/** No client's request reaches the object with these URLs. */
export const deletionUrl = 'https://comity.invalid/delete-mailbox'
export const recheckUrl = 'https://comity.invalid/recheck'

/**
 * The default export of a Worker. It passes sockets and mailbox requests at `/signal` to the object, and answers each
 * other path with 404. `fetch` rejects with TypeError if the binding `COMITY` is missing.
 */
export const worker: { fetch(request: Request, env: WorkerEnv): Promise<Response> } = {
  async fetch(request, env) {
    if (new URL(request.url).pathname !== '/signal') return new Response('not found\n', { status: 404 })
    const object = objectOf(env)
    if (!isHandshake(request) && !isMailboxUrl(request.url))
      return new Response('This is a Comity signaling server: connect by WebSocket.\n', { status: 426 })
    try {
      return await object.fetch(request)
    } catch (error) {
      // The object was reset, or a quota is spent. A page of another origin could not read Cloudflare's own error page.
      console.warn(`comity signaling: the Durable Object has failed: ${error}`)
      const message = "the server's Durable Object has failed, and its log has the cause"
      const { head, status, headers } = answerOf(Object.fromEntries(request.headers), {
        refused: 'unavailable',
        message,
      })
      return new Response(head, { status, headers })
    }
  },
}

/**
 * Deletes the copies of a room. `address` is the `roomAddress` of a private room, or the name of an open one. A member
 * that `authorize` still lets in may send a new copy. Rejects with TypeError for a bad address or a name without copies,
 * and with the storage's error.
 */
export async function deleteMailbox(env: WorkerEnv, address: string): Promise<void> {
  if (typeof address !== 'string' || address === '' || address.length > roomLengthMax)
    throw new TypeError('address: expected the name of an open room, or the roomAddress of a private one')
  const { ok } = await objectOf(env).fetch(new Request(deletionUrl, { method: 'POST', body: JSON.stringify(address) }))
  if (!ok && !mayHavePass(address)) throw new TypeError(unknownNameMessage)
}

/** As `recheck` of Node's server. Rejects with TypeError for a bad user, or an object without `identify`. */
export async function recheck(env: WorkerEnv, user: string | number | bigint): Promise<void> {
  const body = JSON.stringify(idOf(user, 'user'))
  const { ok } = await objectOf(env).fetch(new Request(recheckUrl, { method: 'POST', body }))
  if (!ok) throw new TypeError('recheck: expected a server object with identify')
}

/** Whether the request asks for a WebSocket. */
export function isHandshake({ method, headers }: Request): boolean {
  return method === 'GET' && headers.get('upgrade')?.toLowerCase() === 'websocket'
}

function objectOf(env: WorkerEnv): Fetcher {
  if (!env?.COMITY) throw new TypeError('COMITY: expected a binding of this name in durable_objects of wrangler.jsonc')
  return env.COMITY.getByName('app')
}
