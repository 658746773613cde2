/** An app and its server behind one https address with HTTP/2, as on Cloudflare or behind Caddy. */
import { createHash, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { type IncomingMessage, request as send } from 'node:http'
import { createSecureServer, type Http2ServerRequest, type Http2ServerResponse } from 'node:http2'
import { type AddressInfo, connect, type Socket } from 'node:net'
import { pipeline } from 'node:stream'
import type { Certificate } from '../src/command/serve/certificate.js'

export interface WebHost {
  /** The app's address. Its server is at `/signal`. */
  readonly url: string
  close(): void
}

/** HTTP/2 refuses these headers of HTTP/1.1. */
const hopHeaders = ['connection', 'keep-alive', 'transfer-encoding']

/** The flag with which Chromium trusts the certificate. It caches nothing from a host whose errors it only ignores. */
export function trustFlag({ cert }: Certificate): string {
  const key = new X509Certificate(cert).publicKey.export({ type: 'spki', format: 'der' })
  return `--ignore-certificate-errors-spki-list=${createHash('sha256').update(key).digest('base64')}`
}

/**
 * `app` and `server` are URLs on 127.0.0.1. A browser has to revalidate the page at each visit, and keeps the hashed
 * files. A WebSocket opens a connection of its own.
 */
export async function openWebHost(certificate: Certificate, app: string, server: string): Promise<WebHost> {
  const [appPort, serverPort] = [Number(new URL(app).port), Number(new URL(server).port)]
  const pageTag = '"page"'
  const answer = (request: Http2ServerRequest, response: Http2ServerResponse): void => {
    const { method, url: path } = request
    const isFile = !path.startsWith('/signal')
    const own = path.startsWith('/assets/')
      ? { 'cache-control': 'public, max-age=31536000, immutable' }
      : isFile && { 'cache-control': 'no-cache', etag: pageTag }
    if (isFile && request.headers['if-none-match'] === pageTag) return void response.writeHead(304, { ...own }).end()
    const headers = Object.fromEntries(Object.entries(request.headers).filter(([name]) => !name.startsWith(':')))
    const port = isFile ? appPort : serverPort
    const passed = send({ host: '127.0.0.1', port, method, path, headers: { ...headers, host: request.authority } })
    passed.on('response', (reply) => {
      for (const name of hopHeaders) delete reply.headers[name]
      response.writeHead(reply.statusCode ?? 502, { ...reply.headers, ...own })
      pipeline(reply, response, () => {})
    })
    request.pipe(passed).on('error', () => response.destroy())
  }
  const upgrade = ({ url, rawHeaders }: IncomingMessage, near: Socket): void => {
    const far = connect({ host: '127.0.0.1', port: serverPort, noDelay: true })
    const lines = rawHeaders.map((text, i) => (i % 2 === 0 ? `${text}: ` : `${text}\r\n`))
    far.write(`GET ${url} HTTP/1.1\r\n${lines.join('')}\r\n`)
    pipeline(near.setNoDelay(), far, near, () => {})
  }
  const host = createSecureServer({ ...certificate, allowHTTP1: true, noDelay: true }, answer).on('upgrade', upgrade)
  await once(host.listen(0, '127.0.0.1'), 'listening')
  return { url: `https://127.0.0.1:${(host.address() as AddressInfo).port}/`, close: () => void host.close() }
}
