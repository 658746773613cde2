/** "Pair a device" on a page of the demo: its transport, its buttons, and the notice of a pairing that has ended. */
import type { Member, Room } from '../../../src/index.js'
import { createPairing, type Pairing } from '../../../src/pairing/index.js'
import { byId, setText } from '../dom.js'
import type { EventLog } from '../event-log.js'
import { type Person, recall, remember } from '../person.js'
import type { StatusLine } from '../status-line.js'
import { takeInvitation } from './address.js'
import { PairingSteps } from './steps.js'

/** Where this tab remembers over a reload that it had a pairing. */
const storageKey = 'comity-demo:paired'

export class Devices {
  /** For the option `signaling`. */
  readonly transport: Pairing = createPairing({ onChange: (count) => this.#changed(count) })
  readonly #steps = new PairingSteps(this.transport)
  readonly #log: EventLog
  readonly #status: StatusLine
  #room: Room<Person> | null = null
  #count = 0
  /** Why this page has lost its pairings; empty if it has not. */
  #loss = ''

  constructor(log: EventLog, status: StatusLine) {
    this.#log = log
    this.#status = status
    if (recall(storageKey) === true) this.#loss = 'This tab’s pairing has ended with the reload or the change of page.'
    byId('unpaired-dismiss', HTMLButtonElement).addEventListener('click', () => this.#setLoss(''))
  }

  /** Turns the buttons on. `code` is the invitation with which the page was opened, or null. */
  connect(room: Room<Person>, code: string | null): void {
    this.#room = room
    for (const id of ['pair', 'unpaired-pair']) {
      const button = byId(id, HTMLButtonElement)
      button.disabled = false
      button.addEventListener('click', () => this.#steps.open())
    }
    room.members.subscribe(() => this.#showLoss())
    addEventListener('hashchange', () => this.#answer(takeInvitation()))
    if (code !== null) this.#status.expectPairing()
    this.#answer(code)
  }

  #answer(code: string | null): void {
    if (code !== null) void this.#steps.answer(code)
  }

  #changed(count: number): void {
    const isMore = count > this.#count
    this.#count = count
    this.#log.add(isMore ? 'A device was paired' : 'A pairing has ended')
    if (isMore) this.#steps.devicePaired()
    this.#setLoss(count > 0 ? '' : 'The pairing has ended: the other device has reloaded, closed or left the network.')
  }

  #setLoss(text: string): void {
    this.#loss = text
    remember(storageKey, this.#count > 0 || text !== '')
    this.#showLoss()
  }

  /** A page that reaches another browser, by a server or by another tab, misses nothing. */
  #showLoss(): void {
    const isFar = ({ self, connected, link }: Member<Person>): boolean =>
      !self && connected && link !== 'broadcast' && link !== 'memory'
    setText(byId('unpaired-text', HTMLElement), `${this.#loss} What this browser has saved is still here.`)
    byId('unpaired', HTMLElement).hidden = this.#loss === '' || Boolean(this.#room?.members.current.some(isFar))
  }
}
