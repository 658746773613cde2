import type { Room } from 'comity'
import { observeInviteLink, observePeople, openRoom } from 'comity/app'
import { invitePhone } from './invite.ts'
import { describeMicrophone } from './microphone.ts'
import { showNote } from './note.ts'
import { keepForOffline } from './offline.ts'
import { meeting, name, options } from './room.ts'

const element = (id: string) => document.getElementById(id) as HTMLElement

/** A lock: one page holds it, and the others wait in line. */
function showMicrophone(room: Room): void {
  const line = element('microphone')
  const [lock, people] = [room.locks.observe('microphone'), observePeople(room)]
  function update(): void {
    const text = describeMicrophone(room, people.current, lock.current)
    // A screen reader repeats a status whenever it is set.
    if (line.textContent !== text) line.textContent = text
    line.parentElement?.classList.toggle('stale', !lock.current.isLive)
  }
  lock.subscribe(update)
  people.subscribe(update)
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

function showInvite(link: string): void {
  const { hint, code } = invitePhone(link)
  element('hint').textContent = hint
  if (code) Object.assign(element('code'), { src: `data:image/svg+xml,${code}`, hidden: false })
  element('meeting').textContent = meeting.description
}

const main = document.querySelector('main') as HTMLElement
main.appendChild(document.createElement('h1')).textContent = 'Stand-up'

// Comity's bar asks for a name, and has the status line, the invite link and this browser's rooms.
const room = await openRoom(name, { ...options, askName: true })
keepForOffline(room)
main.append((document.querySelector('template') as HTMLTemplateElement).content)
showNote(room, element('note'))
showMicrophone(room)
observeInviteLink(room).subscribe(showInvite)
