/** Tells a server that is down from a line that is (X15). A failed dial looks the same for both. */
import { targetOf } from './address.js'

/** With these a proxy says that the server behind it is gone. */
const gatewayErrors = [502, 503, 504]
/** A later answer is no evidence of the present, ms. */
const answerWithin = 5_000

/**
 * Resolves with true if the server's address answers with a gateway's error, or is on this computer and refuses the
 * connection. Any other failure may be that of the line. Never rejects.
 */
export async function isServerDown(address: string): Promise<boolean> {
  const { url, headers = {} } = targetOf(address)
  const late = new AbortController()
  const timer = setTimeout(() => late.abort(), answerWithin)
  try {
    // Another origin's answer then has the status 0. With CORS it would fail as a refused connection does.
    const mode = 'authorization' in headers ? 'same-origin' : 'no-cors'
    const { status } = await fetch(url, { method: 'HEAD', mode, headers, cache: 'no-store', signal: late.signal })
    return gatewayErrors.includes(status)
  } catch {
    return !late.signal.aborted && /^(localhost|127(\.\d+){3}|\[::1\])$/.test(new URL(url).hostname)
  } finally {
    clearTimeout(timer)
  }
}
