import { join, type Room, type Waiting } from 'comity'
import { element, fromTemplate } from './dom.ts'
import { showConflicts, showStatus, showWayOut } from './header.ts'
import { copyInvite, inviteCode, inviteHint, isLocal } from './invite.ts'
import { showList } from './list.ts'
import { showNote } from './note.ts'
import { hasServer, meeting, name, roomOptions } from './room.ts'
import { listRooms } from './rooms.ts'
import { describeError, describeMicrophone } from './status.ts'

const main = document.querySelector('main') as HTMLElement

/** A lock: one page holds it, and the others wait in line. */
function showMicrophone(room: Room): void {
  const line = element('microphone')
  room.locks.observe('microphone').subscribe((view) => {
    line.textContent = describeMicrophone(room, view)
    line.parentElement?.classList.toggle('stale', !view.isLive)
  })
  const button = element('speak')
  button.onclick = async function speak() {
    const cancel = new AbortController()
    button.textContent = 'Cancel'
    button.onclick = () => cancel.abort()
    try {
      // The page holds the lock until the callback's promise settles.
      await room.locks.request('microphone', { signal: cancel.signal }, () => {
        button.textContent = 'Done'
        return new Promise((resolve) => (button.onclick = resolve))
      })
    } catch (error) {
      // A lock can be lost, as when a laptop sleeps.
      if (!cancel.signal.aborted) console.warn(error)
    }
    button.textContent = 'Speak'
    button.onclick = speak
  }
}

function showInvite(): void {
  element('hint').textContent = inviteHint()
  element('meeting').textContent = meeting.description
  element<HTMLInputElement>('link').value = location.href
  element<HTMLImageElement>('code').src = `data:image/svg+xml,${inviteCode()}`
  element('code').hidden = isLocal
  element('copy').onclick = async () => (element('copy').textContent = await copyInvite())
}

/** Opens the room of the address, until `signal` aborts. */
async function showRoom(signal: AbortSignal): Promise<void> {
  main.replaceChildren(fromTemplate('room'))
  let onWaiting = (_why: Waiting): void => {}
  const room = await join(name, { ...(await roomOptions()), onWaiting: (why) => onWaiting(why) })
  main.querySelector('header')?.classList.remove('opening')
  onWaiting = showStatus(room, signal)
  if (!hasServer) showWayOut(room, signal)
  showConflicts(room)
  signal.addEventListener('abort', showNote(room, element('note')))
  signal.addEventListener('abort', () => room.leave())
  showMicrophone(room)
  showInvite()
}

function showFailure(error: unknown): void {
  console.error(error)
  main.replaceChildren(fromTemplate('room'))
  element('status').textContent = describeError(error)
}

let view = new AbortController()

/** The bare address lists this browser's rooms. A first visit has none, and gets a new one. */
async function show(): Promise<void> {
  view.abort()
  view = new AbortController()
  if (!location.hash && listRooms().length > 0) showList(main)
  else await showRoom(view.signal)
}

// A link changes only the part after the #, which loads nothing, so it also works offline.
let shown = show().catch(showFailure)
addEventListener('hashchange', () => (shown = shown.then(show).catch(showFailure)))
