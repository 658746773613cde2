/** A guest's side of one shared game: a view, with its pending and dropped actions and the game's clock. */

import type { ComityError } from '../../client/errors.js'
import { checkNoOptions } from '../../client/ignored-options.js'
import { GameError } from '../../reducer/game/errors.js'
import type { DroppedAction } from '../../reducer/replicated.js'
import { decodeValue, type Value } from '../../shared/value.js'
import { ShareError } from '../errors.js'
import { readMemberMessage } from '../messages.js'
import type { GuestPlatform } from '../platform.js'
import { Actions, type Caller, outdatedError } from './actions.js'
import type { PartMessage, PartPort } from './part.js'
import { idOf, Saved } from './saved.js'
import type { GuestGame, GuestWaiting } from './types.js'
import { GuestView } from './view.js'

/** Time that an app has to read `dropped` before `onError` hears of it, ms: enough for a render. */
const reportAfter = 1_000

const oldMember: GuestWaiting = {
  reason: 'no-member',
  cause: 'old-member',
  message: "this guest's member does not run the present rules of the game: reload the members' pages",
}

type News = Extract<PartMessage, { type: 'game' }>

export interface GameSetup {
  readonly name: string
  readonly version: number | null
  readonly port: PartPort
  readonly platform: GuestPlatform
  /** The beginning of its keys in `localStorage`. */
  readonly prefix: string
}

export class PlayedGame extends GuestView implements GuestGame<Value, unknown> {
  outdated = false
  /** For the visit: why the present member sends no views. */
  waiting: GuestWaiting | null = null
  readonly #setup: GameSetup
  readonly #actions: Actions
  #version: number | null
  /** The last news, and when it came, ms. */
  #last: (Pick<News, 'mark' | 'epoch' | 'version' | 'now'> & { readonly at: number }) | null = null
  /** True while a member serves this game. */
  #isServed = false
  /** When this page lost its member, ms. The clock stands still from then on, as that of a closed room does. */
  #stoppedAt: number | null = null
  /** True until the present member has heard that the app uses the clock. */
  #owesClock = false
  /** The game's notices for this user. */
  #notices: NonNullable<News['dropped']> = []
  #dismissals: (Caller & { readonly ids: readonly string[] })[] = []
  #dropped: readonly DroppedAction<Value>[] = []
  #isDroppedRead = false
  #cancelReport = (): void => {}
  /** What subscribers have been told of, besides the view. */
  #shown: readonly unknown[] = []
  /** Why `dispatch` rejects now. */
  #refusal: ComityError | null = null
  #ending: ComityError | null = null

  constructor(setup: GameSetup) {
    const { name, port, platform, prefix } = setup
    super(name, port)
    this.#setup = setup
    this.#version = setup.version
    this.#actions = new Actions(name, new Saved(platform, prefix, port.report))
  }

  get pending(): number {
    return this.#actions.length
  }

  get dropped(): readonly DroppedAction<Value>[] {
    this.#isDroppedRead = true
    return this.#dropped
  }

  readonly dispatch = (action: unknown, options?: unknown): Promise<void> =>
    new Promise((resolve, reject) => {
      checkNoOptions(options, 'dispatch()')
      const refusal = this.#ending ?? (this.outdated ? outdatedError() : this.#refusal)
      if (refusal) throw refusal
      const { mark = null, epoch = '' } = this.#last ?? {}
      this.#actions.add(action, { mark, epoch, version: this.#version }, { resolve, reject })
      this.#sendActions()
      this.#show()
    })

  readonly dismiss = (ids: readonly string[]): Promise<void> =>
    new Promise((resolve, reject) => {
      if (!Array.isArray(ids) || ids.some((id) => typeof id !== 'string'))
        throw new TypeError('ids: expected an array with ids of dropped')
      if (this.#ending) throw this.#ending
      this.#actions.dismiss(ids)
      this.#dismissals.push({ ids: [...ids], resolve, reject })
      this.#sendDismissals()
      this.#show()
    })

  readonly now = (): number => {
    const { name, port, platform } = this.#setup
    if (this.#owesClock) port.send({ type: 'clock', name })
    this.#owesClock = false
    return this.#last ? Math.floor(this.#last.now + (this.#stoppedAt ?? platform.now()) - this.#last.at) : 0
  }

  override linked(): void {
    this.waiting = null
    const { name, port } = this.#setup
    port.send({ type: 'play', name, mark: this.#last?.mark ?? null, version: this.#version ?? 0 })
  }

  unlinked(): void {
    this.#isServed = this.#owesClock = false
    this.#stoppedAt ??= this.#setup.platform.now()
  }

  override receive(message: PartMessage): boolean {
    if (message.type === 'game') return this.#take(message)
    if (message.type !== 'fault') return true
    if (message.reason === 'old-member') this.waiting = oldMember
    // A game that this page has seen may come back, as when its member has just reloaded.
    if (message.reason === 'not-shared' && !this.#last) {
      this.#refusal = new ShareError(message.reason, this.#setup.name)
      this.#actions.rejectUnsent(this.#refusal)
    }
    return super.receive(message)
  }

  /** Also tells the subscribers if only `pending`, `outdated` or `dropped` has changed. */
  override set(value: Value): void {
    this.#listDropped()
    const shown = [this.pending, this.outdated, this.#dropped]
    if (shown.some((one, i) => one !== this.#shown[i])) this.hasValue = false
    this.#shown = shown
    super.set(value)
  }

  override end(error: ComityError): void {
    this.#ending = error
    this.#actions.end(error)
    for (const { reject } of this.#dismissals.splice(0)) reject(error)
    this.#show()
    this.#cancelReport()
    super.end(error)
  }

  #take(news: News): boolean {
    const { isFirst, version, now, mark, epoch, view, verdict, later = [], inFlightMax = 1, dropped } = news
    const { name, platform } = this.#setup
    this.#version ??= version
    this.#refusal = null
    this.waiting = version < this.#version ? oldMember : null
    if (this.waiting) {
      this.#isServed = false
      if (isFirst) this.fail(new ShareError('old-member', name))
      return true
    }
    const wasOutdated = this.outdated
    this.outdated ||= version > this.#version
    // An epoch that has only grown names the game that has just begun, which lacks no earlier action.
    if (!this.#last || !epoch.startsWith(this.#last.epoch)) this.#actions.changeAuthor()
    this.#last = { mark, epoch, version, now, at: platform.now() }
    this.#stoppedAt = null
    if (isFirst) this.#owesClock = true
    if (verdict) for (const one of [verdict, ...later]) this.#actions.settle(one)
    if (isFirst) this.#actions.open(inFlightMax)
    this.#isServed ||= isFirst
    this.#sendActions()
    if (dropped) {
      this.#notices = dropped
      this.#sendDismissals()
    }
    if (this.outdated && !wasOutdated) this.fail(outdatedError())
    if (view && !this.outdated) {
      const inner = readMemberMessage(view)
      if (!inner || !('name' in inner) || !super.receive(inner)) return false
    }
    this.#show()
    return true
  }

  #sendActions(): void {
    while (this.#isServed && this.#last) {
      const message = this.#actions.offer(this.#last)
      if (!message) return
      this.#setup.port.send(message)
    }
  }

  /** Ends the dismissals whose notices are gone, and asks for the others. */
  #sendDismissals(): void {
    const ids = this.#notices.map(({ id }) => id).filter((id) => this.#isDismissed(id))
    const open = this.#dismissals.filter((dismissal) => dismissal.ids.some((id) => ids.includes(id)))
    for (const dismissal of this.#dismissals) if (!open.includes(dismissal)) dismissal.resolve()
    this.#dismissals = open
    if (ids.length > 0) this.#setup.port.send({ type: 'dismiss', name: this.#setup.name, ids })
  }

  #isDismissed(id: string): boolean {
    return this.#dismissals.some(({ ids }) => ids.includes(id))
  }

  #show(): void {
    if (this.isLoaded) this.set(this.current)
  }

  #listDropped(): void {
    const { port } = this.#setup
    const failed = this.#actions.failed.flatMap((one) =>
      one.failure ? { ...one.failure, id: idOf(one), action: one.action } : [],
    )
    const all = [...failed, ...this.#notices.filter(({ id }) => !this.#isDismissed(id))]
    if (all.length === this.#dropped.length && all.every(({ id }, i) => id === this.#dropped[i]?.id)) return
    this.#dropped = all.map((entry) => ({ ...entry, action: decodeValue(entry.action) }))
    this.#cancelReport()
    if (this.#isDroppedRead || all.length === 0) return
    const message = `${all.length} of this guest's actions were dropped. Show the list dropped to the user, then call dismiss()`
    this.#cancelReport = port.setTimer(
      () => this.#isDroppedRead || port.report(new GameError('dropped', message)),
      reportAfter,
    )
  }
}
