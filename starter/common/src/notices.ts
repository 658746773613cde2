import type { Room } from 'comity'
import { showConflicts } from './conflicts.ts'
import { showDelivery } from './delivery.ts'
import { create, notice } from './notice.ts'
import { isOffline, watchNetwork } from './status.ts'

/** The page offers to go on after this long without a majority, ms. Shorter outages mostly end by themselves. */
const offerAfter = 10_000

/** Shows whether work reaches absent people, a way out of a long wait, and conflicts. Returns a function that ends this. */
export function showNotices(room: Room, parent: HTMLElement): () => void {
  parent.replaceChildren()
  const stops = [showDelivery, showWayOut, showConflicts].map((show) => show(room, parent.appendChild(create('div'))))
  return () => {
    for (const stop of stops) stop()
  }
}

function showWayOut(room: Room, parent: HTMLElement): () => void {
  const sentence = create('p')
  const hasRoom = (): boolean => room.members.current.length > 0
  let timer: number | undefined

  function describe(): void {
    const cause = isOffline() ? 'You are offline.' : hasRoom() ? 'The others do not answer.' : 'No member was found.'
    // A write that waits for a majority may be only in this page's memory.
    const risk = room.unsaved.current > 0 ? ' Your latest changes are not saved yet, so keep this page open.' : ''
    const wayOut = hasRoom() ? 'You can go on alone, and merge with them later.' : 'You can begin with an empty room.'
    sentence.textContent = `${cause}${risk} ${wayOut}`
  }

  function offer(): void {
    describe()
    const label = hasRoom() ? 'Go on without them' : 'Start this room again'
    parent.replaceChildren(notice([sentence], { [label]: () => room.recover({ acceptDataLoss: true, create: true }) }))
  }

  const stopStatus = room.observeStatus().subscribe(({ status }) => {
    if (status === 'no-quorum') {
      // A page without the room has looked for a member for 10 s by now.
      timer ??= window.setTimeout(offer, hasRoom() ? offerAfter : 0)
    } else {
      clearTimeout(timer)
      timer = undefined
      parent.replaceChildren()
    }
  })
  const stops = [stopStatus, room.unsaved.subscribe(describe), watchNetwork(describe)]
  return () => {
    clearTimeout(timer)
    for (const stop of stops) stop()
  }
}
