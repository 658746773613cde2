/** The editor and the viewers of each record. Its cost follows the open records and the drafts, and not the backend's size. */
import type { AnyRoom } from '../app/any-room.js'
import { type Observable, ObservableValue } from '../client/observable.js'
import type { Company } from './company.js'
import { stateOf } from './draft.js'
import type { Drafts } from './drafts.js'
import { isNewKey, newId } from './ids.js'
import type { RecordActivity, RecordId, RecordList } from './types.js'

/** An id from an address is a text, and the same id from a list a number. */
class ById extends Map<RecordId, RecordActivity> {
  override get(id: RecordId): RecordActivity | undefined {
    return super.get(`${id}`)
  }

  override has(id: RecordId): boolean {
    return super.has(`${id}`)
  }
}

export function observeList(company: Company, drafts: Drafts, signal: AbortSignal): Observable<RecordList> {
  const list = new ObservableValue<RecordList>(new ById())
  /** The page that has the lock of each record. */
  const holders = new Map<string, string>()
  let watched: AnyRoom | undefined

  async function watch(room: AnyRoom): Promise<void> {
    watched = room
    holders.clear()
    const events = room.locks.watch(company.prefix)[Symbol.asyncIterator]()
    signal.addEventListener('abort', () => void events.return?.())
    for await (const { type, name, clientId } of { [Symbol.asyncIterator]: () => events }) {
      const key = name.slice(company.prefix.length)
      if (type === 'granted') holders.set(key, clientId)
      else if (holders.get(key) === clientId) holders.delete(key)
      update()
    }
  }

  function update(): void {
    const { room, isConnected } = company
    // The watch ends with the room, and the list then has no editors.
    if (room && room !== watched) watch(room).catch(() => {})
    const viewers = company.viewers()
    const next = new ById()
    const hers = new Map(
      drafts.areClosed ? [] : drafts.keys().map((key) => [isNewKey(key) ? newId : key, drafts.get(key)]),
    )
    for (const key of new Set([...holders.keys(), ...viewers.keys(), ...hers.keys()])) {
      const user = isConnected ? company.userAt(holders.get(key)) : undefined
      const draft = hers.get(key)
      const activity = {
        editor: user ? company.personOf(user) : null,
        viewers: company.peopleOf(viewers.get(key), user),
        draft: draft ? stateOf(draft) : null,
      }
      // A row whose activity is the same object need not be drawn again.
      const before = list.current.get(key)
      const isSame = before && JSON.stringify(before) === JSON.stringify(activity)
      if (user || draft || activity.viewers.length > 0) next.set(key, isSame ? before : activity)
    }
    const { current } = list
    if (next.size !== current.size || [...next].some(([key, one]) => one !== current.get(key))) list.set(next)
  }

  company.changed.add(update, signal)
  drafts.changed.add(update, signal)
  signal.addEventListener('abort', () => list.end())
  if (!signal.aborted) update()
  return list
}
