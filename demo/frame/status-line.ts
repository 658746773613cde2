/** One line under the header that is always there: what the room is doing, and what that means for the person. */
import type { Room, Waiting } from '../../src/index.js'
import { byId, messageOf, setText } from './dom.js'
import type { Directory, Person } from './person.js'

/** An election takes less, most times, and is then not worth a word, ms. */
const leaderlessAfter = 500

interface Line {
  readonly tone: 'calm' | 'busy' | 'rest' | 'apart' | 'alarm'
  readonly text: string
  readonly reload?: string
}

export class StatusLine {
  readonly #element = byId('status-line', HTMLElement)
  readonly #text = byId('status-text', HTMLElement)
  readonly #reload = byId('status-reload', HTMLButtonElement)
  readonly #pause: string
  readonly #needsMajority: boolean
  readonly #continues: boolean
  #shown: Line = { tone: 'busy', text: 'Starting…' }
  #ledAt = Number.NEGATIVE_INFINITY
  #room: Room<Person> | null = null
  #directory: Directory | null = null
  #missing: readonly string[] = []
  #reason: Waiting['reason'] | null = null
  #failure: unknown = null
  #hint = ''
  #isInvited = false
  /** Whether the room knows why a connection fails. Until then it may still come up. */
  #hasCause = false
  #hadCompany = false

  /** `pause`: what it means for the person that the room has no majority. `continues`: the page can go on then. */
  constructor(pause: string, needsMajority: boolean, continues: boolean) {
    this.#continues = continues
    this.#pause = pause
    this.#needsMajority = needsMajority
    for (const change of ['offline', 'online']) addEventListener(change, () => this.render())
    this.#reload.addEventListener('click', () => location.reload())
    setInterval(() => this.render(), leaderlessAfter)
    this.render()
  }

  follow(room: Room<Person>, directory: Directory): void {
    this.#room = room
    this.#directory = directory
    room.addEventListener('statuschange', ({ detail }) => {
      if (detail.missing.length > 0) this.#missing = detail.missing
      if (detail.status === 'ready') this.#reason = null
      this.render()
    })
    room.addEventListener('leaderchange', () => this.render())
    room.members.subscribe((members) => {
      this.#hadCompany ||= members.length > 1
      // A page that is cut off can go on before the room has named a missing member.
      const away = members.filter(({ connected, self }) => !connected && !self).map(({ peerId }) => peerId)
      if (room.status === 'joining' && away.length > 0) this.#missing = away
      this.render()
    })
  }

  /** The room says why it is not ready. */
  wait({ reason, missing, cause }: Waiting): void {
    this.#hasCause = cause !== undefined
    this.#reason = reason
    if (reason !== 'loading') this.#missing = missing
    this.render()
  }

  /** Whether the room waits for other peers, as opposed to starting or loading. */
  get lacksPeers(): boolean {
    const status = this.#room?.status
    return status === 'no-quorum' || (status === 'joining' && this.#reason !== null && this.#reason !== 'loading')
  }

  /** Whether this browser lacks the room, and finds no peer that has it. */
  get findsNoMember(): boolean {
    return this.lacksPeers && this.#reason === 'no-member'
  }

  /** The names of the members that the room waits for, or has last waited for, with commas between them. */
  get missing(): string {
    return this.#missing.map((peerId) => this.#directory?.name(peerId) ?? peerId).join(', ')
  }

  /** `join` was refused. */
  fail(error: unknown): void {
    setText(byId('status', HTMLElement), 'failed')
    this.#failure = error
    this.render()
  }

  /** Why the room may be hard to find. */
  hint(text: string): void {
    this.#hint = text
  }

  /** The page was opened by an invitation, so it is no fault that it finds no member yet. */
  expectPairing(): void {
    this.#isInvited = true
  }

  render(): void {
    this.#shown = this.#line()
    const { tone, text, reload } = this.#shown
    this.#element.dataset['tone'] = tone
    setText(this.#text, text)
    this.#reload.hidden = reload === undefined
    setText(this.#reload, reload ?? 'Reload')
  }

  #line(): Line {
    if (this.#failure !== null) return { tone: 'alarm', text: `${messageOf(this.#failure)}.`, reload: 'Reload' }
    const room = this.#room
    if (!room) return { tone: 'busy', text: 'Starting…' }
    if (this.#isInvited && this.findsNoMember)
      return { tone: 'apart', text: 'This page enters the room once it is paired with a device that is in it.' }
    if (this.#isInvited && this.lacksPeers && this.#reason === 'unreachable' && !this.#hasCause)
      return { tone: 'busy', text: 'Connecting to the members…' }
    const isApart = !navigator.onLine || room.status === 'joining' || room.status === 'no-quorum'
    if (isApart && !this.#needsMajority) return { tone: 'rest', text: `${this.#apart()} ${this.#pause}` }
    switch (room.status) {
      case 'joining':
        return this.lacksPeers ? this.#lacking() : { tone: 'busy', text: 'Opening the room…' }
      case 'ready':
        return this.#ready(room)
      case 'no-quorum':
        return this.#lacking()
      case 'suspended':
        return { tone: 'busy', text: 'This page was put aside by the browser and comes back to the room.' }
      case 'failed':
        return { tone: 'alarm', text: `This page has stopped: ${messageOf(room.error)}.`, reload: 'Reload' }
      case 'left':
        return { tone: 'rest', text: 'You left the room; it goes on without you.', reload: 'Come back' }
    }
  }

  #apart(): string {
    if (!navigator.onLine) return 'This browser is offline.'
    return this.lacksPeers && this.missing ? `Not connected to ${this.missing}.` : 'Looking for the others…'
  }

  #ready({ leader, members }: Room<Person>): Line {
    if (leader === null) {
      const isShort = performance.now() - this.#ledAt < leaderlessAfter
      return isShort ? this.#shown : { tone: 'busy', text: 'No leader at the moment: the peers are electing one.' }
    }
    this.#ledAt = performance.now()
    const { length } = members.current
    const away = members.current.filter(({ connected }) => !connected).length
    if (!navigator.onLine && away === length - 1)
      return { tone: 'rest', text: 'This browser is offline, so other devices are out of reach.' }
    // A page that is cut off goes on as the only member, and cannot tell whether the others have left.
    if (length === 1 && this.#hadCompany) return { tone: 'rest', text: 'No other member is connected now.' }
    if (length === 1) return { tone: 'calm', text: 'No other member yet: open a second tab or pair a device.' }
    const links = away === 0 ? 'all connected' : `${away} not connected to this page`
    return { tone: 'calm', text: `${length} members, ${links}` }
  }

  #lacking(): Line {
    return { tone: this.#continues ? 'apart' : 'alarm', text: `${this.#why()} ${this.#pause}` }
  }

  #why(): string {
    if (this.#reason === 'no-member') return `No member of this room was found. ${this.#hint}`
    if (this.#reason === 'unreachable') return `No connection to ${this.missing} comes up.`
    return `No majority can be reached.${this.missing && ` Missing: ${this.missing}.`}`
  }
}
