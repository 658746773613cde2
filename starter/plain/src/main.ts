import type { Room } from 'comity'
import { copyInvite, inviteCode, inviteHint, isLocal } from './invite.ts'
import { showNote } from './note.ts'
import { showNotices } from './notices.ts'
import { joinRoom, meeting, readLink } from './room.ts'
import { describeError, describeMicrophone } from './status.ts'

const element = <T extends HTMLElement>(id: string): T => document.getElementById(id) as T

/** A lock: one page holds it, and the others wait in line. */
function showMicrophone(room: Room): void {
  room.locks.observe('microphone').subscribe((view) => {
    element('microphone').textContent = describeMicrophone(room, view)
    element('microphone').parentElement?.classList.toggle('stale', !view.isLive)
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

function showStatus(text: string): void {
  element('status').textContent = text
}

async function start(): Promise<void> {
  const room = await joinRoom(await readLink(), showStatus)
  showNotices(room, element('notices'))
  showNote(room, element('note'))
  room.unsaved.subscribe((count) => (element('saving').hidden = count === 0))
  showMicrophone(room)
  showInvite()
}

// A link that is pasted into an open page changes only the part after the #, which loads nothing.
addEventListener('hashchange', () => location.reload())
start().catch((error: unknown) => {
  console.error(error)
  showStatus(describeError(error))
  for (const section of document.querySelectorAll('section')) section.remove()
})
