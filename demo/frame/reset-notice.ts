/** Tells the person when the room's history has split, or has ended in a merge. */
import type { Room, Value } from '../../src/index.js'
import { observeMailbox } from '../../src/mailbox/index.js'
import { byId, el, messageOf, setText } from './dom.js'
import type { EventLog } from './event-log.js'
import type { Person } from './person.js'

/** A key of the store with its value, as the person knows it. Null: the person need not hear of it. */
export type Describe = (name: string, value?: Value) => string | null

const merged = 'You have met the others again. Your changes are carried over, except where they conflict with theirs.'

/** `missing` gives the names of the members that the room has last waited for, or an empty text. */
export function tellOfResets(room: Room<Person>, log: EventLog, missing: () => string): void {
  byId('reset-dismiss', HTMLButtonElement).addEventListener('click', () => {
    byId('reset', HTMLElement).hidden = true
  })
  let wasReady = room.status === 'ready'
  room.addEventListener('statuschange', () => (wasReady ||= room.status === 'ready'))
  room.addEventListener('reset', ({ detail: { cause } }) => {
    // A visit that goes on from the mailbox's copy leaves no member's work behind.
    if (!wasReady && ['reading', 'sending', 'current'].includes(observeMailbox(room).current.state)) return
    const forked = `The room went on without ${missing() || 'the missing members'}`
    log.add(cause === 'forked' ? forked : 'Two histories of the room have merged')
    show(
      cause === 'forked' ? `${forked}. The changes of both sides are merged whenever you are online together.` : merged,
    )
  })
}

/** Lists in the notice what a merge has not carried over, until the person dismisses it. */
export function listUnmerged(room: Room<Person>, log: EventLog, describe: Describe): void {
  let ids: readonly string[] = []
  room.unmerged.subscribe((unmerged) => {
    const entries = unmerged.filter(({ reason }) => reason !== 'pending')
    ids = entries.map(({ id }) => id)
    const texts = entries.flatMap(({ key, value }) => describe(key, value) ?? [])
    byId('reset-lost', HTMLElement).replaceChildren(
      ...texts.map((text) => el('li', { text: `Not carried over: ${text}` })),
    )
    if (texts.length > 0) show(merged)
  })
  byId('reset-dismiss', HTMLButtonElement).addEventListener('click', () => {
    room.dismiss(ids).catch((error: unknown) => log.add(`Error: ${messageOf(error)}`))
  })
}

function show(text: string): void {
  setText(byId('reset-text', HTMLElement), text)
  byId('reset', HTMLElement).hidden = false
}
