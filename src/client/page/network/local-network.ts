/** Chrome asks the user before a public page may reach an address of the local network. */
import type { Failure } from '../../../shared/failure.js'

const localHost =
  /^(localhost|.+\.local(host)?|(127\.\d+|10\.\d+|192\.168|169\.254|172\.(1[6-9]|2\d|3[01]))\.\d+\.\d+|\[(::1|f[cde]\w\w:.*)\])$/

/** Names that permission in a failure of signaling, if the page's host is public and a server's is local. */
export function withLocalNetworkHint(failure: Failure, pageHost: string, urls: readonly string[]): Failure {
  const isAffected = !localHost.test(pageHost) && urls.some((url) => localHost.test(new URL(url).hostname))
  if (failure.code !== 'signaling' || !isAffected) return failure
  return { ...failure, message: `${failure.message}. Check that Chrome allows Local Network Access for this site` }
}
