/** The token under which a peer has connected, so that a later `join` can tell its login from another one (W5). */
import type { Clock } from '../shared/instant.js'
import type { Joining } from './options.js'

/** The longest wait for the token of a later `join`, ms. A new peer takes about as long, and tells why it waits. */
const tokenWithin = 1_000

export interface Login {
  /** Undefined before the first connection, and null once two connections have had different tokens. */
  token?: string | null
}

/** The same options, with a `token` that notes its results in `login`. */
export function noting(joining: Joining, login: Login): Joining {
  const ask = joining.token
  if (!ask) return joining
  const token = async (): Promise<string> => {
    const given = await ask()
    login.token = login.token === undefined || login.token === given ? given : null
    return given
  }
  return { ...joining, token }
}

/** Resolves with the present token, or with undefined if there is none in time. */
export function tokenOf({ token }: Joining, clock: Clock): Promise<string | undefined> {
  return new Promise((resolve) => {
    const timer = clock.after(tokenWithin, () => resolve(undefined))
    const end = (given?: string): void => {
      timer.cancel()
      resolve(given)
    }
    Promise.resolve()
      .then(() => token?.())
      .then(end, () => end())
  })
}
