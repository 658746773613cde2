/** Asks which person is at the page: in the bar, or by the app's own function. */
import { whenAborted } from '../../client/aborted.js'
import { LoadableValue } from '../../client/observable.js'
import type { AnyRoom } from '../any-room.js'
import type { Bar } from '../bar/bar.js'
import type { Opening } from '../options.js'
import { nameMax, namesOf, observePeople, peopleOf } from './people.js'
import { checkAnswer, type NameAnswer, storeLastName, storeUser } from './person.js'

export class Asker {
  readonly #opening: Opening
  readonly #bar: Bar | undefined
  readonly #signal: AbortSignal

  /** `signal` aborts when the visit ends. */
  constructor(opening: Opening, bar: Bar | undefined, signal: AbortSignal) {
    this.#opening = opening
    this.#bar = bar
    this.#signal = signal
  }

  /** The person types her name while the room loads. Her answer waits for the room's names. Offline it could not be checked. */
  askEarly(joining: Promise<AnyRoom>): Promise<NameAnswer | null> | undefined {
    if (this.#opening.askName !== true || globalThis.navigator?.onLine === false) return undefined
    const [people, asking] = [new LoadableValue(peopleOf(new Map(), new Map())), new AbortController()]
    const end = (): void => asking.abort()
    joining.then((room) => {
      observePeople(room).subscribe((all) => (all.has(room.user) ? end() : people.set(all)), asking)
      room.observeStatus().subscribe(({ status, error }) => (error || status === 'left') && end(), asking)
    }, end)
    return this.#bar?.askName(people, asking.signal).finally(end)
  }

  /** Resolves with null if the room comes to list this page's user first. Rejects if the room or the visit ends. */
  ask(room: AnyRoom, early?: Promise<NameAnswer | null>): Promise<NameAnswer | null> {
    const asking = new AbortController()
    return new Promise<NameAnswer | null>((resolve, reject) => {
      const signal = this.#signal
      asking.signal.addEventListener(
        'abort',
        whenAborted(signal, () => reject(signal.reason)),
      )
      room.observeStatus().subscribe(({ error }) => error && reject(error), asking)
      if (this.#opening.askName === true)
        observePeople(room).subscribe((all) => all.has(room.user) && resolve(null), asking)
      void (early ?? this.#question(room, asking.signal)).then(resolve, reject)
    }).finally(() => asking.abort())
  }

  /** The app has its room under the old user, so the page reloads. Resolves with false if the choice cannot be stored. */
  async changePerson(room: AnyRoom, address: string): Promise<boolean> {
    const answer = await this.#question(room)
    if (!answer || ('user' in answer && answer.user === room.user)) return true
    const user = 'user' in answer ? answer.user : crypto.randomUUID()
    if (!storeUser(address, user)) return false
    if ('name' in answer) await namesOf(room).get(user).set(answer.name)
    location.reload()
    return true
  }

  /** The page opens from its own disk, so it hears only later that a member has removed its person. It then asks again. */
  askIfRemoved(room: AnyRoom, address: string): void {
    let isAsking = false
    const askAgain = async (): Promise<void> => {
      const answer = await this.ask(room)
      if (answer && 'name' in answer) await namesOf(room).get(room.user).set(answer.name)
      else if (answer && storeUser(address, answer.user)) return location.reload()
      isAsking = false
    }
    observePeople(room).subscribe(
      (people) => {
        if (isAsking || people.has(room.user)) return
        isAsking = true
        askAgain().catch((error: unknown) => this.#signal.aborted || room.error || console.warn(error))
      },
      { signal: this.#signal },
    )
  }

  /** The next room offers the name that the person gives in this one, now or by "Change name". */
  followName(room: AnyRoom, address: string, hasAnswered: boolean): void {
    const names = namesOf(room)
    let last = hasAnswered ? undefined : names.current.get(room.user)
    names.subscribe(
      (all) => {
        const name = all.get(room.user)
        if (name !== last && typeof name === 'string') storeLastName(address, name.slice(0, nameMax))
        last = name
      },
      { signal: this.#signal },
    )
  }

  /** With `signal` the question has no "Cancel", and ends when that aborts. Null stands for no answer. */
  async #question(room: AnyRoom, signal?: AbortSignal): Promise<NameAnswer | null> {
    const { askName, join: given } = this.#opening
    const people = observePeople(room)
    if (typeof askName !== 'function') return (await this.#bar?.askName(people, signal)) ?? null
    const answer = checkAnswer(await askName(people.current), people.current)
    if (given.user !== undefined && 'user' in answer && answer.user !== given.user)
      throw new TypeError('the result of askName: expected { name }, since options.user names the person')
    return answer
  }
}
