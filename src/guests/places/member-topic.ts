/**
 * A member's side of a topic. The member that has spoken last answers a call, and the others do if it stays silent.
 * Answers that are ready together share one message.
 */
import type { SignalingTransport } from '../../signaling/transport/transport.js'
import { handshakesMax } from '../limits.js'
import type { Place, PlaceSettings } from './place.js'
import { membersMax, readAnswers, TopicPlace, textMax } from './topic.js'

/** The least time between two `here` of a member, ms. One answers all guests that have asked meanwhile. */
const hereEvery = 2_000
/** The turn of a member to answer a call, ms: longer than it gathers its candidates and collects its answers. */
const turnLasts = 1_800
/** On a public service an answer waits this long for further ones, ms: the time of a few handshakes. */
const collectFor = 250

export class MemberTopic extends TopicPlace implements Place {
  readonly #isPublic: boolean
  readonly #isReluctant: () => boolean
  readonly #members = new Set<string>()
  /** The guests whose last message was a call, the oldest first. */
  readonly #callers = new Set<string>()
  /** The calls that wait for this member's turn, by their guests. `mayYield`: another member's answer ends the wait. */
  readonly #turns = new Map<string, { readonly mayYield: boolean; cancel(): void }>()
  #answers: string[] = []
  #hasSpokenLast = true
  /** False while all guests on the topic have had the chance to hear of this member. */
  #owesHere = true
  #saidHereAt = Number.NEGATIVE_INFINITY
  #cancelHere: (() => void) | null = null
  #cancelCollecting: (() => void) | null = null

  /** `isReluctant`: another member may serve a guest better. */
  constructor(transport: SignalingTransport, settings: PlaceSettings, isReluctant: () => boolean) {
    super(settings)
    this.#isPublic = transport.isPublic === true
    this.#isReluctant = isReluctant
    this.subscribe(transport, {
      hear: (from, to, text) => this.#hear(from, to, text),
      prepare: () => {},
      // After a pause the few messages that the service takes are for the calls that wait.
      hello: (wasPaused) => (wasPaused && !this.#owesHere ? null : this.write('new', 'here')),
      changed: () => {
        if (this.subscription.up) this.#owesHere = false
        settings.events.changed()
      },
      reconnected: () => this.#sayHere(),
    })
  }

  get members(): readonly string[] {
    return [...this.#members]
  }

  get isPaused(): boolean {
    return this.subscription.isPaused
  }

  override signal(to: string, text: string): void {
    if (!this.#callers.has(to)) {
      super.signal(to, text)
      return
    }
    const answer = `${to}:${text}`
    if ([...this.#answers, answer].join().length > textMax) this.#sendAnswers()
    this.#answers.push(answer)
    if (this.#isPublic)
      this.#cancelCollecting ??= this.settings.platform.setTimer(() => this.#sendAnswers(), collectFor)
    else this.#sendAnswers()
  }

  kick(): void {
    this.subscription.connect()
  }

  close(): void {
    this.#cancelHere?.()
    this.#cancelCollecting?.()
    for (const { cancel } of this.#turns.values()) cancel()
    this.subscription.close()
  }

  #hear(from: string, to: string, text: string): void {
    const { id, events } = this.settings
    if (to === id) {
      this.#callers.delete(from)
      events.signal(this, from, text)
    } else if (to === 'any') this.#hearCall(from, text)
    else if (to === 'many' || text === 'here') {
      this.#hasSpokenLast = false
      for (const guest of readAnswers(text).keys()) if (this.#turns.get(guest)?.mayYield) this.#endTurn(guest)
      if (this.#members.size < membersMax) this.#members.add(from)
      this.subscription.confirm()
      events.changed()
    }
  }

  #hearCall(from: string, text: string): void {
    const { platform, events } = this.settings
    // Any page can write an answer. So a member yields only the first call of a guest, and never its `last`.
    const mayYield = text.startsWith('hello.')
    const turns = this.#isReluctant() ? 1 + Number(mayYield) : Number(mayYield && !this.#hasSpokenLast)
    const pass = (): void => {
      const [oldest = ''] = this.#callers
      if (this.#callers.add(from).size > handshakesMax) this.#callers.delete(oldest)
      this.#endTurn(from)
      // The turns have made the choice of a member, so the door must not decline for that reason.
      events.signal(this, from, text.replace(/^hello/, 'last'))
    }
    if (turns === 0 || this.#turns.size >= handshakesMax) pass()
    else if (this.#turns.get(from)?.mayYield !== false) {
      const wait = (turns + platform.random() / 3) * (turnLasts + (this.subscription.delay ?? 0))
      this.#endTurn(from)
      this.#turns.set(from, { mayYield, cancel: platform.setTimer(pass, wait) })
    }
  }

  #endTurn(guest: string): void {
    this.#turns.get(guest)?.cancel()
    this.#turns.delete(guest)
  }

  #sendAnswers(): void {
    const text = this.#answers.join()
    this.#cancelCollecting?.()
    this.#cancelCollecting = null
    this.#answers = []
    this.#hasSpokenLast = true
    super.signal('many', text)
  }

  #sayHere(): void {
    if (this.#cancelHere) return
    const { platform } = this.settings
    const say = (): void => {
      this.#cancelHere = null
      this.#saidHereAt = platform.now()
      this.#hasSpokenLast = true
      // The service may refuse this one.
      this.#owesHere = true
      super.signal('new', 'here')
    }
    const dueIn = this.#saidHereAt + hereEvery - platform.now()
    if (dueIn <= 0) say()
    else this.#cancelHere = platform.setTimer(say, dueIn)
  }
}
