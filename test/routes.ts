/** What each host of an app owes to the guide's links and to a router. */
import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import { text } from 'node:stream/consumers'
import { expect } from 'vitest'

/** Asks as a browser does that opens an address. Node's `fetch` would replace `Sec-Fetch-Mode`. */
async function navigateTo(url: string): Promise<IncomingMessage> {
  const headers = { accept: 'text/html,application/xhtml+xml,*/*;q=0.8', 'sec-fetch-mode': 'navigate' }
  const [response] = (await once(get(url, { headers, agent: false }), 'response')) as [IncomingMessage]
  return response
}

/** The status and text that a browser gets for an address. */
export async function navigate(url: string): Promise<{ status: number | undefined; body: string }> {
  const response = await navigateTo(url)
  return { status: response.statusCode, body: await text(response) }
}

/** Each route gets the app's page, whose script loads from there. A missing script gets 404. Resolves with the script's answer. */
export async function expectRoutes(origin: string): Promise<Response> {
  const home = await navigate(`${origin}/`)
  const source = /<script[^>]* src="([^"]+)"/.exec(home.body)?.[1] ?? 'no script'
  for (const route of ['/view', '/play', '/game/7', '/user/ann.lee?tab=1'])
    expect(await navigate(origin + route), route).toEqual({ status: 200, body: home.body })
  for (const path of ['/assets/missing.js', '/missing.js']) {
    const { status, headers } = await fetch(origin + path)
    expect(status, path).toBe(404)
    expect(String(headers.get('cache-control'))).not.toContain('immutable')
  }
  const missing = (await navigateTo(`${origin}/assets/missing.pdf`)).resume()
  expect(String(missing.headers['cache-control'])).not.toContain('immutable')
  const script = await fetch(new URL(source, `${origin}/game/7`))
  expect(script.status).toBe(200)
  return script
}
