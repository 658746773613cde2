/** Chrome asks the user before a public page may reach an address of the local network. */
import type { Failure } from '../../../shared/failure.js'

const localHost =
  /^(localhost|.+\.local(host)?|(127\.\d+|10\.\d+|192\.168|169\.254|172\.(1[6-9]|2\d|3[01]))\.\d+\.\d+|\[(::1|f[cde]\w\w:.*)\])$/

/** The browser keeps their states current. Empty in a browser without these permissions. */
const permissions: PermissionStatus[] = []

/** Looks the permissions up, for later failures. This shows no prompt. */
export function watchLocalNetwork(): void {
  for (const [i, name] of ['local-network', 'loopback-network'].entries())
    navigator.permissions?.query({ name: name as PermissionName }).then(
      (status) => {
        permissions[i] = status
      },
      () => {},
    )
}

/**
 * Names that permission in a failure of signaling, unless it is granted or the page is local itself. A page cannot see
 * the address behind a server's name. So the names decide only in a browser that tells no `states`.
 */
export function withLocalNetworkHint(
  failure: Failure,
  pageHost: string,
  urls: readonly string[],
  states: readonly PermissionState[] = permissions.map(({ state }) => state),
): Failure {
  const isDenied = states.includes('denied')
  const mayAsk = states[0] ? states.includes('prompt') : urls.some((url) => localHost.test(new URL(url).hostname))
  // A server that has refused the page was reached.
  const servers = failure.details?.['servers'] as readonly { readonly refusal: unknown }[] | undefined
  if (failure.code !== 'signaling' || servers?.some(({ refusal }) => refusal)) return failure
  if (localHost.test(pageHost) || !(isDenied || mayAsk)) return failure
  const hint = `If the server has a private address, allow Local Network Access for this site${isDenied ? ': the browser denies it now' : ''}`
  return { ...failure, message: `${failure.message}. ${hint}` }
}
