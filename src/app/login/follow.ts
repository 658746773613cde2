/** Keeps an open room and the page's login together: the end of either ends the other. */
import { peerOf } from '../../client/entry-peer.js'
import { RemovedError } from '../../client/errors.js'
import { MailboxError, observeSaving } from '../../mailbox/index.js'
import type { AnyRoom } from '../any-room.js'
import { openedOf } from '../facts.js'
import { tidyName } from '../people/names.js'
import { namesOf } from '../people/people.js'
import type { PageLogin } from './page-login.js'

/** Also gives the room the account's name. `onEnd` is called when the room ends for its login. */
export function followLogin(room: AnyRoom, login: PageLogin, signal: AbortSignal, onEnd: () => void): void {
  const { connection } = peerOf(room)
  let isRefused = false
  function end(): void {
    const message = 'the login of this page has ended or changed'
    onEnd()
    if (!connection.ended && !signal.aborted)
      connection.fail({ code: 'room-auth', message, details: { reason: 'removed' } })
  }
  login.standing.subscribe((standing) => standing === 'own' || end(), { signal })
  room.observeStatus().subscribe(
    ({ error }) => {
      if (isRefused || !(error instanceof RemovedError)) return
      isRefused = true
      login.refused()
      onEnd()
    },
    { signal },
  )
  // A page whose network blocks WebSockets hears only the mailbox.
  observeSaving(room).subscribe(
    ({ error }) => error instanceof MailboxError && error.reason === 'denied' && void login.check(),
    { signal },
  )
  // The room may end first.
  giveName(room, login).catch(() => {})
}

async function giveName(room: AnyRoom, login: PageLogin): Promise<void> {
  const names = namesOf(room)
  const name = tidyName((await login.known).name) || openedOf(room)?.words.unnamed
  await names.loaded
  if (names.current.get(room.user) !== name) await names.get(room.user).set(name)
}
