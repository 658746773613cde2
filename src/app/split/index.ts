/** What `comity/vite` builds in place of `comity/app`: the same calls, with most of their code in a later chunk. */
import { peerOf } from '../../client/entry-peer.js'
import { type Observable, ObservableValue } from '../../client/observable.js'
import type { Room } from '../../client/room.js'
import { openedOf, usualCalls } from '../facts.js'
import type * as App from '../index.js'
import { english } from '../words.js'
import { loadRest, rest } from './load.js'

export { observeInviteLink } from '../link/observe-link.js'
export { inviteLink, nameRoom } from '../link/room-calls.js'
export { colorOf } from '../people/color.js'
export { observePeople } from '../people/people.js'
export { openRoom } from './open.js'
export { roomsOf } from './rooms-of.js'

type Ending = 'deleteRoom' | 'forgetRoom' | 'removePerson' | 'replaceLink'

function later<K extends Ending>(name: K): (typeof App)[K] {
  return (async (room: Room, more: never) => {
    const loaded = rest ?? (await loadRest())
    // A logout takes the promise of `openRoom`.
    const call = await usualCalls.get(room)
    return loaded[name]((call?.opened as unknown as Room) ?? room, more)
  }) as (typeof App)[K]
}

export const deleteRoom: typeof App.deleteRoom = /* @__PURE__ */ later('deleteRoom')
export const forgetRoom: typeof App.forgetRoom = /* @__PURE__ */ later('forgetRoom')
export const removePerson: typeof App.removePerson = /* @__PURE__ */ later('removePerson')
export const replaceLink: typeof App.replaceLink = /* @__PURE__ */ later('replaceLink')

const summaries = /* @__PURE__ */ new WeakMap<object, Observable<App.Summary>>()

/** As in `comity/app`. Until the later chunk has come, it tells that the room is opening. */
export function observeSummary(room: Room): Observable<App.Summary> {
  const [known, { whole }] = [summaries.get(room), peerOf(room)]
  if (known) return known
  if (rest && !whole) return rest.observeSummary(room)
  const text = (openedOf(room)?.words ?? english).loading
  const summary = new ObservableValue<App.Summary>({ text, state: 'loading', cause: 'connecting' })
  summaries.set(room, summary)
  const follow = async (): Promise<void> => {
    await whole
    for await (const next of (await loadRest()).observeSummary(room)) summary.set(next)
    summary.end()
  }
  follow().catch(console.warn)
  return summary
}
