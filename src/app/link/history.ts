/** A page cannot delete an entry of its tab's history. So it takes the link of a removed room out of an entry that Back returns to. */
import { leaveLink } from '../../client/app-texts.js'
import { perPage } from '../per-page.js'
import { keepText, readText, writeText } from '../storage.js'
import { invitesIn } from './invite.js'
import { findRoom } from './known-rooms.js'

/** The last digits of a secret are its checksum, which opens nothing. */
const keyOf = (secret: string): string => `comity:removed/${secret.slice(-8)}`

interface Guard {
  isOn: boolean
  /** The secret that the present entry has lost. A router may have read it before. */
  barred?: string | undefined
  /** `history.length` at the last look. */
  entries?: number
}

const guard = /* @__PURE__ */ perPage((): Guard => ({ isOn: false }))

/** The mark is the browser's, since each of its tabs may have the link in its history. Release 0.16.0 has marked one tab. */
const places = ['localStorage', 'sessionStorage'] as const

const isMarked = (secret: string): boolean => places.some((place) => readText(place, keyOf(secret)) !== null)

export function noteRemoved(secret: string): void {
  keepText('localStorage', keyOf(secret), '1')
  guard().entries = globalThis.history?.length
}

/** The person has asked for that link. */
export function allowLink(link: string): void {
  for (const { secret } of invitesIn(link)) for (const place of places) writeText(place, keyOf(secret), null)
}

/** True if only Back or Forward has led to that room, which this browser has removed. */
export function isBarred(secret: string): boolean {
  return guard().barred === secret && isMarked(secret)
}

/** Guards the history for the life of the page. A link that is opened anew still leads into its room. */
export function guardHistory(): void {
  const state = guard()
  if (state.isOn || typeof location === 'undefined' || typeof history === 'undefined') return
  state.isOn = true
  function look(isReturn: boolean): string | undefined {
    const secrets = isReturn ? invitesIn(location.hash).map(({ secret }) => secret) : []
    state.entries = history.length
    state.barred = secrets.find((secret) => isMarked(secret) && !findRoom(secret))
    if (state.barred) leaveLink(state.barred)
    return state.barred
  }
  const { navigation } = globalThis as { navigation?: EventTarget }
  if (navigation && Reflect.get(navigation, 'currentEntry'))
    navigation.addEventListener('currententrychange', (event) => {
      const type = Reflect.get(event, 'navigationType')
      if (type === 'traverse' || type === 'push') look(type === 'traverse')
    })
  // A plain link or the address bar adds an entry, which has no state.
  else addEventListener('popstate', (event) => look(event.state !== null || history.length === state.entries))
  // A page from the back/forward cache still shows the room.
  addEventListener('pageshow', ({ persisted }) => persisted && look(true) && location.reload())
  const [load] = performance.getEntriesByType?.('navigation') ?? []
  // A tab that the browser has discarded loads its last entry again.
  const wasDiscarded = Reflect.get(globalThis.document ?? {}, 'wasDiscarded') === true
  look(wasDiscarded || (load as PerformanceNavigationTiming | undefined)?.type === 'back_forward')
}
