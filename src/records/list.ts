/** The editor and the viewers of each record. Its cost follows the open records and the drafts, and not the backend's size. */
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
  const { editors } = company

  function update(): void {
    const viewers = company.viewers()
    const next = new ById()
    const hers = new Map(
      drafts.areClosed ? [] : drafts.keys().map((key) => [isNewKey(key) ? newId : key, drafts.get(key)]),
    )
    for (const key of new Set([...editors.keys(), ...viewers.keys(), ...hers.keys()])) {
      const user = company.isConnected
        ? (editors.markOf(key)?.user ?? company.userAt(editors.holders.get(key)))
        : undefined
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
