import type { Room } from 'comity'
import { observeMailbox } from 'comity/mailbox'
import { isOffline } from './status.ts'

/** Read before `readLink` puts a new room's secret into the address. Such a room has no earlier work. */
const isNewRoom = globalThis.location?.hash === ''

/** Says whether work reaches absent people, and whether this page may lack theirs. Returns a function that ends this. */
export function showDelivery(room: Room, parent: HTMLElement): () => void {
  const line = parent.appendChild(Object.assign(document.createElement('p'), { id: 'delivery', role: 'status' }))
  const mailbox = observeMailbox(room)
  let hasCaughtUp = isNewRoom

  function update(): void {
    const { state, error } = mailbox.current
    const members = room.members.current
    const own = members.find(({ self }) => self)?.browserId
    const isWorking = state === 'sending' || state === 'current'
    hasCaughtUp ||= state === 'current' || members.some(({ connected, browserId }) => connected && browserId !== own)
    const mayLack = !hasCaughtUp && !isWorking && state !== 'reading' && members.length > 0
    const unseen = 'People who are not here will not see new work yet.'
    const working = error
      ? 'The server has lost a copy of this room, so earlier work may be missing.'
      : 'Saved work reaches people who come later.'
    const words = {
      reading: 'Fetching the latest work…',
      sending: working,
      current: working,
      unreachable: isOffline() ? unseen : `The server does not answer. ${unseen}`,
      refused: `${unseen} The cause: ${error?.message}.`,
      unused: '',
    }
    const text =
      `${words[state]} ${mayLack ? 'This page may lack what the others did while you were away.' : ''}`.trim()
    // A screen reader repeats a status whenever it is set.
    if (line.textContent !== text) line.textContent = text
    line.classList.toggle('warning', mayLack || error !== undefined)
  }

  const ended = new AbortController()
  // After a sleep, a page reopens its room without a reload.
  room.addEventListener(
    'reset',
    ({ detail }) => {
      if (detail.cause === 'forked') hasCaughtUp = false
      update()
    },
    { signal: ended.signal },
  )
  const stops = [mailbox.subscribe(update), room.members.subscribe(update), () => ended.abort()]
  return () => {
    for (const stop of stops) stop()
  }
}
