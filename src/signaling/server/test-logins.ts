/** A page with a login, as a raw client. */
import { roomKeysOf } from '../../shared/secret.js'
import { type Account, type AnswerHead, headLine, mailboxQuery, type RequestHead } from '../mailbox-protocol.js'
import { type Bench, enterMessage, Inbox } from '../test-kit.js'

type Frame = { type: string; [field: string]: unknown }
type Headers = Record<string, string>

/** The head of the answer to a mailbox request with these headers. */
export async function ask(url: string, headers: Headers, head: RequestHead): Promise<AnswerHead> {
  const request = { method: 'POST', headers, body: headLine(head) }
  return (await fetch(`${url.replace(/^ws/, 'http')}?${mailboxQuery}`, request)).json()
}

/** Throws without a login. */
export async function accountAt(url: string, headers: Headers, room = 'crm'): Promise<Account & { address: string }> {
  const { account, message } = await ask(url, headers, { type: 'login', room })
  const keys = account && (await roomKeysOf(room, account.secret))
  if (!account || !keys) throw new Error(message ?? 'no login')
  return { ...account, address: keys.address }
}

/** Enters the account's room from that browser. `answer` is the server's first frame. */
export async function enterAs(
  bench: Bench,
  url: string,
  headers: Headers,
  { address, stamp }: { address: string; stamp: string },
  browserId: string = crypto.randomUUID(),
) {
  const [client, inbox] = [await bench.raw(url, headers), new Inbox<Frame>()]
  client.socket.removeAllListeners('message').on('message', (data) => inbox.push(JSON.parse(String(data))))
  const take = (...types: string[]) => inbox.take((frame): frame is Frame => types.includes(frame.type), types.join())
  client.send(enterMessage(address, crypto.randomUUID(), { token: stamp, admission: true, browserId }))
  return {
    take,
    closed: client.closed,
    close: () => client.close(),
    /** Resolves with `pong`, unless the server has sent a removal or an error before. */
    async ping(): Promise<string> {
      client.send({ type: 'ping' })
      return (await take('pong', 'removal', 'removed', 'error')).type
    },
    answer: await take('entered', 'removed', 'error'),
  }
}
