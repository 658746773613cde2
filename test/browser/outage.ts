/** A web server that fails to send the library's chunks for a while, and what a page of any engine does about it. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, get } from 'node:http'
import type { AddressInfo } from 'node:net'
import type * as comity from '../../src/index.js'

/** A tab whose page has `join` of the library as `window.kit.comity.join`. */
interface OpenTab {
  evaluate<T>(run: () => T): Promise<Awaited<T>>
  close(): Promise<void>
}

declare global {
  interface Window {
    afterOutage: comity.Room
  }
}

/** The chunks that `join` waits for in a private room with a transport, with the code of its error. */
const chunksOfJoin = [
  ['worker-source', 'worker-blocked'],
  ['start', 'worker-blocked'],
  ['network', 'signaling'],
  ['signal-seal', 'signaling'],
  ['meeting', 'signaling'],
] as const

/**
 * Opens the page through a proxy, which then refuses each script. The chunks come back one by one, so
 * each has failed before. The page has to join and to save a variable without a reload.
 */
export async function outliveOutage(page: string, open: (url: string) => Promise<OpenTab>): Promise<void> {
  let isRefused = (_path: string): boolean => false
  const proxy = createServer(({ url = '/' }, response) => {
    if (isRefused(url)) {
      proxy.emit('refused')
      response.writeHead(503).end()
      return
    }
    get(new URL(url, page), (answer) => answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers)))
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  const tab = await open(`http://127.0.0.1:${(proxy.address() as AddressInfo).port}${new URL(page).pathname}`)
  try {
    isRefused = () => true
    assert.match(await tab.evaluate(join), /^worker-blocked: .*could not be loaded/)
    for (const [index, [, code]] of chunksOfJoin.entries()) {
      const missing = ['late-worker-source', ...chunksOfJoin.slice(index).map(([chunk]) => chunk)]
      isRefused = (path) => missing.some((chunk) => path.includes(`/${chunk}-`))
      // This call may still get the failure of a request that the call before has left under way.
      await tab.evaluate(join)
      assert.match(await tab.evaluate(join), new RegExp(`^${code}: .*could not be loaded`))
    }

    isRefused = (path) => path.includes('/late-worker-source-')
    const refusal = once(proxy, 'refused')
    assert.equal(await tab.evaluate(join), 'joined')
    await refusal
    isRefused = () => false
    assert.equal(await tab.evaluate(saveVariable), 'saved')
  } finally {
    await tab.close()
    proxy.close()
    proxy.closeAllConnections()
  }
}

/** Runs in the page. */
function join(): Promise<string> {
  // Debian's WebKit has no WebRTC, so `join` would refuse before it loads the network code. The page meets no peer.
  window.RTCPeerConnection ??= class {} as typeof RTCPeerConnection
  const signaling = { subscribe() {}, publish() {} }
  const secret = '000102030405060708090a0b0c0d0e0fa1facc81'
  return window.kit.comity.join('minutes', { signaling, secret, until: 'local' }).then(
    (room) => {
      window.afterOutage = room
      return 'joined'
    },
    ({ code, message }: comity.ComityError) => `${code}: ${message}`,
  )
}

/** Runs in the page. */
async function saveVariable(): Promise<unknown> {
  const title = window.afterOutage.variable('title')
  await title.set('saved')
  return title.current
}
