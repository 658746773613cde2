/** The invite link as an observable, for an app that shows it. */
import { type Observable, ObservableValue } from '../../client/observable.js'
import type { Room } from '../../client/room.js'
import type { AnyRoom } from '../any-room.js'
import { checkOpened } from '../facts.js'
import { listWatchers } from './known-rooms.js'

const observed = /* @__PURE__ */ new WeakMap<object, Observable<string>>()

/**
 * Observes the result of `inviteLink`, as for a QR code. It changes when a member replaces the link, and with the page's
 * address. Each call with a room returns the same observable. Throws as `inviteLink` does.
 */
export function observeInviteLink<P, S>(room: Room<P, S>): Observable<string> {
  const link = observed.get(room) ?? follow(room as AnyRoom)
  observed.set(room, link)
  return link
}

function follow(room: AnyRoom): Observable<string> {
  const opened = checkOpened(room)
  const link = new ObservableValue(opened.link())
  const [end, watchers] = [new AbortController(), listWatchers()]
  function update(): void {
    try {
      link.set(opened.link())
    } catch {
      // The address has lost the app's own secret, and the last link still leads to the room.
    }
  }
  watchers.add(update)
  for (const type of ['storage', 'hashchange', 'popstate']) globalThis.addEventListener?.(type, update, end)
  ;(globalThis as { navigation?: EventTarget }).navigation?.addEventListener('currententrychange', update, end)
  room.observeStatus().subscribe(({ status }) => {
    if (status !== 'left') return
    watchers.delete(update)
    end.abort()
    link.end()
  })
  return link
}
