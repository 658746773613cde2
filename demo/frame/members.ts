/** The pages in the room, each with its role in Raft and its link to this page. */
import { colorOf, observePeople } from '../../src/app/index.js'
import type { Member, Room } from '../../src/index.js'
import { byId, chip, el, setText } from './dom.js'

const links: Record<NonNullable<Member['link']>, string> = {
  broadcast: 'same browser',
  webrtc: 'WebRTC',
  'webrtc-relayed': 'WebRTC via page',
  'peer-relay': 'via another peer',
  'server-relay': 'via the server',
  memory: 'closed tab',
}

/** Follows the room for the life of the page. */
export function showMembers(room: Room): void {
  const people = observePeople(room)

  function rowOf({ peerId, self, user = '', role, link, rtt }: Member): HTMLElement {
    const facts = [role, self ? 'this page' : link ? links[link] : 'not connected']
    if (link && rtt !== null) facts.push(`${Math.ceil(rtt)} ms`)
    return el(
      'li',
      { testid: 'member' },
      chip(people.current.get(user)?.name ?? 'A page', colorOf(user)),
      peerId === room.leader ? el('b', { class: 'badge', text: 'Raft leader' }) : '',
      el('small', { text: facts.join(' · ') }),
    )
  }

  function draw(): void {
    const members = room.status === 'left' ? [] : [...room.members.current]
    members.sort((a, b) => Number(b.self) - Number(a.self) || (a.peerId < b.peerId ? -1 : 1))
    byId('members', HTMLElement).replaceChildren(...members.map(rowOf))
    setText(byId('status', HTMLElement), room.status)
  }

  for (const source of [people, room.members, room.observeStatus()]) source.subscribe(draw)
  room.addEventListener('leaderchange', draw)
}
