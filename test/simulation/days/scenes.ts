/** What people do in a day: scenes in a random order, between a founding and an evening at which all meet. */
import type { Prng } from '../../../src/simulation/doubles/prng.js'
import { drawGapMs, Gaps } from './gaps.js'
import { lease } from './leases.js'
import type { Tab } from './tab.js'
import type { Person, Town } from './town.js'
import { type Kind, wins, writes } from './work.js'

/** The scenes between the founding and the evening. With so few, a failure has a short story. */
const sceneCount = 4
/** What may stop a page in the two scenes around a gap. A lone page meets a newcomer mostly while it stands still. */
const stops = {
  alone: ['offline', 'silent', 'silent', 'blocked', 'blocked', 'lid', 'lid'],
  company: ['offline', 'offline', 'offline', 'silent', 'silent', 'silent', 'blocked', 'lid'],
} as const
/** A person waits this long for a call, and for "Saved", ms. */
const patience = { call: 2_500, saved: 12_000 } as const
/** All pages have to say "Saved" within this time after the last fault, ms: twice the longest pause of a retry, and merges. */
const settledWithin = 90_000
/** A page is read for this long, ms: longer than the judge lets a view lag, also that of a game. */
const readFor = { views: 1_500, game: 6_500 } as const
/** The share of departures that are a logout. A day has about ten departures, and so one or two of these. */
const logoutsPerLeave = 0.15
/** The share of offline visits that begin with a move. Among the other calls, only one in 30 is a move. */
const movesPerOfflineWork = 0.4
/** What people type around a locked phone. Only a list has a chain of updates, so it comes twice. */
const typedKinds: readonly Kind[] = ['note', 'deletion', 'own', 'shared', 'list', 'list', 'edit']
/** The lengths of an outage of minutes, ms: below and above the 2 minutes for which the server allows after a silent one. */
const longOutages = [70_000, 100_000, 180_000] as const
/** The share of days in which pages stay open through such an outage. */
const blackoutsPerDay = 0.3
const outageKinds = ['stopped', 'stopped', 'behind-dead-proxy', 'failing box', 'failing box'] as const
const hour = 3_600_000

export class Scenes {
  readonly #town: Town
  /** A scene around a gap has one of its own, so that it takes no draws from the others. */
  #prng: Prng
  readonly #gaps: Gaps | null
  /** All kinds once, and a few of them several times, so that people meet at the same keys. */
  readonly #kinds: readonly Kind[]
  readonly #people: readonly Person[]
  /** The person that has left last. Her browser has the majority, so it can also decide without a network. */
  #last: Person | undefined

  /** The town's last person comes only at the very end. */
  constructor(town: Town, hasGaps: boolean) {
    this.#town = town
    this.#gaps = hasGaps ? new Gaps(town) : null
    this.#prng = town.world.prng.fork('scenes')
    this.#people = town.people.slice(0, -1)
    const all = [...wins, ...writes]
    const favourites = [this.#prng.pick(wins), this.#prng.pick(wins), this.#prng.pick(writes)]
    this.#kinds = [
      ...all,
      'note',
      'note',
      'own',
      'own',
      'swap',
      'swap',
      'swap',
      ...favourites,
      ...favourites,
      ...favourites,
      ...favourites,
    ]
  }

  async play(): Promise<void> {
    const [town, prng] = [this.#town, this.#prng]
    const { absence, offline, reunion, company, tunnel, twoTabs, newPhone } = this
    const places = town.world.prng.fork('places of gaps').shuffled(['alone', 'company', null, null] as const)
    const roundBefore = town.world.prng.fork('place of the round').integer(0, sceneCount - 1)
    await this.#found()
    for (let i = 0; i < sceneCount; i++) {
      const setting = places[i]
      if (this.#gaps && setting) {
        this.#prng = town.world.prng.fork(`gap before scene ${i}`)
        await this.#aroundGap(this.#gaps, setting)
        this.#prng = prng
      }
      if (i === roundBefore) {
        this.#prng = town.world.prng.fork('round')
        await this.#round()
        this.#prng = prng
      }
      const order = prng.shuffled(this.#people)
      const [first, second, ...rest] = new Set(this.#last && prng.chance(0.7) ? [this.#last, ...order] : order)
      if (prng.chance(0.2) && !town.hasOutage) this.#planOutage()
      const scene = prng.pick([
        absence,
        absence,
        offline,
        offline,
        offline,
        reunion,
        reunion,
        reunion,
        company,
        tunnel,
        twoTabs,
        newPhone,
      ])
      if (first && second) await scene(first, second, rest)
      await this.#pause()
    }
    this.#prng = town.world.prng.fork('blackout')
    if (this.#prng.chance(blackoutsPerDay)) await this.#blackout()
    this.#prng = town.world.prng.fork('locked phone')
    await this.#lockedPhone()
    this.#prng = prng
    await this.#evening()
  }

  readonly alone = async (person: Person): Promise<void> => {
    await this.#work([this.#arrive(person)])
    await this.#leave(person)
  }

  /** One or two people sleep through another's whole visit, and then go on. */
  readonly absence = async (person: Person, other: Person, rest: readonly Person[]): Promise<void> => {
    const sleepers = [person, ...rest.slice(0, this.#prng.integer(0, 1))]
    const tabs = await this.#gather(sleepers)
    await this.#work(tabs, 2)
    await this.#awaitSaved(tabs)
    for (const sleeper of sleepers) this.#town.sleep(sleeper)
    await this.#pause([0, hour])
    await this.alone(other)
    await this.#work(await this.#gather(sleepers))
    await this.#part(sleepers)
  }

  /** She works without a network, and puts her phone away. Another person comes and goes, and then she returns. */
  readonly offline = async (person: Person, other: Person): Promise<void> => {
    await this.#workOffline(person)
    await this.#leave(person)
    await this.#pause([0, hour])
    await this.alone(other)
    await this.#pause([0, hour])
    this.#town.setLine(person, 'up')
    await this.alone(person)
  }

  /** She works without a network, and gets it back while another person is online. */
  readonly reunion = async (person: Person, other: Person): Promise<void> => {
    const tabs = [await this.#workOffline(person), this.#arrive(other)]
    await this.#work(tabs.slice(1))
    await this.#awaitSaved(tabs.slice(1))
    this.#town.setLine(person, 'up')
    await this.#town.pass(this.#prng.pick([0, 2_000, 5_000]))
    await this.#work(tabs)
    await this.#part([person, other])
  }

  readonly company = async (first: Person, second: Person, rest: readonly Person[]): Promise<void> => {
    const people = [first, second, ...rest.filter(() => this.#prng.chance(0.5))]
    await this.#work(await this.#gather(people), people.length + 2)
    await this.#part(people)
  }

  /** One person of a group loses the network for a while, and all work on. */
  readonly tunnel = async (person: Person, other: Person, rest: readonly Person[]): Promise<void> => {
    const people = [person, other, ...rest.slice(0, this.#prng.integer(0, 1))]
    const tabs = await this.#gather(people)
    await this.#work(tabs)
    this.#town.setLine(person, this.#prng.pick(['silent', 'offline']))
    await this.#work(tabs)
    await this.#town.pass(this.#prng.pick([0, 4_000, 12_000]))
    this.#town.setLine(person, 'up')
    await this.#work(tabs)
    await this.#part(people)
  }

  readonly twoTabs = async (person: Person): Promise<void> => {
    if (this.#prng.chance(0.4)) this.#town.setLine(person, 'offline')
    const first = this.#arrive(person)
    await this.#town.pass(this.#prng.pick([0, 1_000]))
    await this.#work([first, person.tabs[1] ?? this.#town.open(person)], 4)
    if (this.#prng.chance(0.5)) this.#town.setLine(person, 'up')
    await this.#leave(person)
    this.#town.setLine(person, 'up')
  }

  readonly newPhone = (person: Person): Promise<void> => {
    this.#town.loseStorage(person)
    return this.alone(person)
  }

  /**
   * One person keeps writing, mostly under a lock, alone or in company. She or another one has a gap, or shuts her lid.
   * Meanwhile a second person may come, ask for that lock, and try for the same win.
   */
  async #aroundGap(gaps: Gaps, setting: keyof typeof stops): Promise<void> {
    const [town, prng] = [this.#town, this.#prng]
    const [writer, rival, ...rest] = prng.shuffled(this.#people)
    if (!writer || !rival) return
    const people = setting === 'alone' ? [writer] : [writer, rival, ...(prng.chance(0.5) ? rest : [])]
    const victim = prng.chance(0.7) ? writer : prng.pick(people)
    const gap = prng.pick(stops[setting])
    const [ms, win, holds, rests] = [drawGapMs(prng), prng.pick(wins), prng.chance(0.8), prng.chance(0.25)]
    const [comes, asks, competes] = [prng.chance(0.75), prng.chance(0.8), prng.chance(0.5)]
    const [awaitsCalm, awaitsSaved, isSlow] = [prng.chance(0.85), prng.chance(0.8), prng.chance(0.15)]
    const [gapAfter, rivalAfter] = [
      prng.between(0, rests ? 7_000 : 2_000),
      prng.between(0, ms) * prng.pick([0.1, 0.1, 1]),
    ]
    const tabs = await this.#gather(people)
    const [tab] = tabs
    if (!tab) return
    if (awaitsCalm) await town.pass(2 * lease, () => town.judge.leases.isCalm && town.isRoomWhole)
    await town.pass(lease, () => !tab.isBlocked)

    let isOver = false
    const before = town.judge.works.length
    tab.sit({ holds, rests, isOver: () => isOver })
    await town.pass(patience.call, () => !holds || tab.isHolding)
    if (awaitsSaved) await town.pass(patience.call, () => town.judge.works.slice(before).some(({ savedAt }) => savedAt))
    if (isSlow) gaps.slowDown(writer)
    await town.pass(gapAfter)
    if (gap === 'lid') town.sleep(victim)
    else town.beginGap(victim, gap, ms)
    await town.pass(rivalAfter)
    const meets = (comes || people.includes(rival)) && victim !== rival
    const second = meets ? this.#arrive(rival) : undefined
    if (holds && asks && !second?.isBlocked)
      second?.sit({ holds, rests: false, isOver: (seconds) => isOver && seconds > 0 })
    if (competes) second?.begin(win)
    if (competes && gap !== 'lid') victim.tabs[0]?.begin(win)
    await town.pass(ms - rivalAfter)
    if (gap === 'lid') town.show(victim)
    if (competes && gap === 'lid') victim.tabs[0]?.begin(win)
    await town.pass(patience.call)
    isOver = true

    const all = [...new Set([...people, ...(meets ? [rival] : [])])]
    await town.pass(3 * lease, () => all.every(({ tabs }) => tabs.every(({ isBusy }) => !isBusy)))
    await this.#part(all)
    await this.#pause()
  }

  /**
   * All take a place at the table, and most of them move. One loses her line for a while, and writes. She may move there, and
   * her tab may end there. Then she returns, and the others move.
   */
  async #round(): Promise<void> {
    const [town, prng] = [this.#town, this.#prng]
    const people = prng.shuffled(this.#people)
    const traveller = prng.pick(people.slice(0, 2))
    const tabs = await this.#gather(people)
    const play = (person: Person): void => {
      const [tab] = person.tabs
      if (!tab?.isBlocked) tab?.seat?.move()
    }
    await town.pass(lease, () => tabs.every(({ isReady, isBlocked }) => isReady && !isBlocked))
    for (const tab of tabs) if (!tab.isBlocked) tab.seat?.takePlace()
    await town.pass(patience.call, () => tabs.every(({ seat }) => seat?.hasPlace))
    for (const person of people.slice(0, -1)) if (prng.chance(0.8)) play(person)
    await town.pass(prng.pick([0, 30, 1_000, 1_000]))
    town.setLine(traveller, prng.pick(['offline', 'silent']))
    if (prng.chance(0.6)) play(traveller)
    for (let i = prng.integer(1, 4); i > 0; i--) {
      traveller.tabs[0]?.begin(prng.pick(writes))
      await town.pass(prng.pick([50, 400, 1_000]))
    }
    await town.pass(prng.pick([1_000, 1_000, 5_000, 25_000, 25_000]))
    if (prng.chance(0.5)) {
      for (const tab of traveller.tabs) town.end(tab, prng.pick(['is closed', 'is killed']))
      await town.pass(prng.pick([100, 2_000]))
      if (prng.chance(0.4)) {
        this.#arrive(traveller)
        await town.pass(prng.pick([1_000, 15_000]))
      }
    }
    town.setLine(traveller, 'up')
    await this.#awaitSaved([this.#arrive(traveller)])
    await town.pass(readFor.views)
    for (const person of people) play(person)
    await this.#part(people)
    await this.#pause()
  }

  /** Some people work together when an outage of minutes begins. Meanwhile each may come, work, reload or leave. */
  async #blackout(): Promise<void> {
    const [town, prng] = [this.#town, this.#prng]
    const people = prng.shuffled(this.#people)
    const tabs = await this.#gather(people.slice(0, prng.integer(1, people.length)))
    await this.#work(tabs)
    await this.#awaitSaved(tabs)
    const [kind, ms, steps] = [prng.pick(outageKinds), prng.pick(longOutages), 4]
    if (!town.hasOutage) town.fail(kind, ms)
    for (let i = 0; i < steps; i++) {
      const [person, until] = [prng.pick(people), town.world.now + ms / steps]
      if (prng.chance(0.2)) for (const tab of person.tabs) town.end(tab, 'is closed')
      await this.#work([this.#arrive(person)])
      if (prng.chance(0.4)) await this.#leave(person)
      await town.pass(Math.max(0, until - town.world.now))
    }
    await this.#work(await this.#gather(people))
    await this.#part(people)
    await this.#pause()
  }

  /** Two people work together. Her line falls silent, she types, and she locks her phone within 2 s. The other goes on, and she wakes. */
  async #lockedPhone(): Promise<void> {
    const [town, prng] = [this.#town, this.#prng]
    const [person, other] = prng.shuffled(this.#people)
    if (!person || !other) return
    const type = (one: Person): void => one.tabs[0]?.begin(prng.pick(typedKinds))
    const tabs = await this.#gather([person, other])
    await town.pass(2 * lease, () => town.isRoomWhole)
    await this.#awaitSaved(tabs)
    town.setLine(person, 'silent')
    for (let i = prng.integer(1, 4); i > 0; i--) {
      type(person)
      await town.pass(prng.pick([20, 150, 500]))
    }
    town.sleep(person)
    type(other)
    await this.#awaitSaved(other.tabs)
    if (prng.chance(0.5)) await this.#leave(other)
    await town.pass(prng.pick([0, 5_000, 25_000]))
    town.setLine(person, 'up')
    town.show(person)
    await town.pass(prng.pick([0, 300, 1_500]))
    if (prng.chance(0.5)) type(person)
    await this.#awaitSaved(person.tabs)
    await this.#part([person, other])
    await this.#pause()
  }

  async #found(): Promise<void> {
    for (const person of this.#people.slice(0, 2)) {
      const tab = this.#town.open(person)
      await this.#work([tab], 2)
      await this.#awaitSaved([tab])
      this.#town.end(tab, 'is closed')
      await this.#town.pass(1_000)
      this.#last = person
    }
  }

  /** All come with a sound network. After they have gone, a newcomer reads the box. */
  async #evening(): Promise<void> {
    const town = this.#town
    await town.pass(Math.max(...longOutages), () => !town.hasOutage && (this.#gaps?.areOver ?? true))
    for (const people of [this.#people, town.people.slice(-1)]) {
      const isLast = people !== this.#people
      await this.#gather(people, isLast)
      const tabs = people.flatMap((person) => person.tabs)
      for (const tab of tabs) tab.tidy()
      const isAtRest = (tab: Tab): boolean => tab.isReady && tab.saving === 'saved' && !tab.isBusy
      const rest = (): Promise<boolean> => town.pass(settledWithin, () => tabs.every(isAtRest))
      if (await rest()) await town.pass(isLast ? readFor.game : readFor.views)
      const stuck = (await rest()) ? undefined : tabs.find((tab) => !isAtRest(tab))
      if (stuck) {
        const state = `is ${stuck.isReady ? '' : 'not '}ready, says "${stuck.saving}", and has ${stuck.isBusy ? 'a' : 'no'} waiting call`
        town.judge.convict('stuck', `after ${settledWithin / 1_000} s with a sound network, ${stuck.name} ${state}`)
        return
      }
      for (const tab of tabs) town.end(tab, 'is killed')
      await town.pass(hour)
    }
    town.judge.dayEnds()
  }

  #planOutage(): void {
    const kind = this.#prng.pick(outageKinds)
    const ms = this.#prng.pick([5_000, 5_000, 5_000, 5_000, 20_000, 20_000, ...longOutages])
    const fail = (): void => void (this.#town.hasOutage || this.#town.fail(kind, ms))
    if (this.#prng.chance(0.5)) fail()
    else this.#town.world.after(this.#prng.between(0, 2_000), 'outage begins', fail)
  }

  /** A page that runs costs events, so a long pause lets all phones sleep. */
  async #pause(lengths: readonly number[] = [500, 4_000, 60_000, 3 * hour, 60 * hour]): Promise<void> {
    const ms = this.#prng.pick(lengths)
    for (const person of this.#people)
      if (ms > 10_000 && person.tabs.length > 0 && person.asleepSince === null) this.#town.sleep(person)
    await this.#town.pass(ms)
  }

  /** She returns to her open page, unless the phone has killed that meanwhile, or she opens one. */
  #arrive(person: Person, opensAll = false): Tab {
    if (person.asleepSince !== null && this.#prng.chance(0.2))
      for (const tab of person.tabs) this.#town.end(tab, 'is killed')
    this.#town.show(person)
    return person.tabs[0] ?? this.#town.open(person, opensAll)
  }

  async #gather(people: readonly Person[], opensAll = false): Promise<Tab[]> {
    const tabs: Tab[] = []
    for (const person of people) {
      tabs.push(this.#arrive(person, opensAll))
      await this.#town.pass(this.#prng.pick([0, 100, 1_500]))
    }
    return tabs
  }

  async #workOffline(person: Person): Promise<Tab> {
    this.#town.setLine(person, this.#prng.pick(['offline', 'offline', 'silent']))
    const tab = this.#arrive(person)
    await this.#town.pass(3_500, () => tab.isReady)
    // A game's action waits in a place of its own, which a later page without that game has to know of.
    if (this.#prng.chance(movesPerOfflineWork)) tab.begin('move')
    // Many changes make the stale history the longer one.
    await this.#work([tab], this.#prng.pick([1, 2, 3, 10]))
    return tab
  }

  /** Makes so many calls, each in one of these pages. */
  async #work(tabs: readonly Tab[], count = this.#prng.integer(1, 4)): Promise<void> {
    let mayWait: number = patience.call
    for (let i = 0; i < count; i++) {
      const tab = this.#prng.pick(tabs)
      const { now } = this.#town.world
      this.#gaps?.mayStrike(tabs.map(({ person }) => person))
      tab.begin(this.#prng.pick(this.#kinds))
      await this.#town.pass(mayWait, () => !tab.isBusy)
      mayWait = Math.max(300, mayWait - (this.#town.world.now - now))
      if (i < count - 1) await this.#town.pass(this.#prng.pick([0, 50, 400]))
    }
  }

  /** A page without a network may say "local" instead, and so may a page that lists a conflict. */
  async #awaitSaved(tabs: readonly Tab[]): Promise<void> {
    const isSafe = ({ isBusy, saving, person, hasConflict }: Tab): boolean =>
      this.#town.isOnline(person)
        ? !isBusy && (saving === 'saved' || (saving === 'local' && hasConflict))
        : saving === 'local'
    const isOnline = tabs.some(({ person }) => this.#town.isOnline(person))
    await this.#town.pass(isOnline ? patience.saved : patience.call, () => tabs.every(isSafe))
  }

  /** They sleep at the same moment, or leave one after the other. */
  async #part(people: readonly Person[]): Promise<void> {
    if (this.#prng.chance(0.25)) {
      await this.#awaitSaved(people.flatMap(({ tabs }) => tabs))
      for (const person of people) this.#town.sleep(person)
      return
    }
    const order = this.#prng.shuffled(people)
    for (const [i, person] of order.entries()) {
      await this.#leave(person)
      const staying = order.slice(i + 1).flatMap(({ tabs }) => tabs)
      if (staying.length > 0 && this.#prng.chance(0.4)) await this.#work(staying, 1)
    }
  }

  async #leave(person: Person): Promise<void> {
    const [town, prng] = [this.#town, this.#prng]
    if (prng.chance(0.7)) {
      await this.#awaitSaved(person.tabs)
      await town.pass(prng.pick([0, readFor.views]))
    } else await town.pass(prng.pick([0, 100, 320]))
    const way = prng.pick(['is closed', 'is killed', 'is killed', 'pocket', 'pocket', 'lid', 'stays'] as const)
    if (prng.chance(logoutsPerLeave) && person.asleepSince === null) return town.logOut(person)
    if (way === 'is closed' || way === 'is killed') for (const tab of person.tabs) town.end(tab, way)
    else if (way !== 'lid') {
      town.hide(person, way === 'pocket' && prng.chance(0.3))
      await town.pass(prng.pick([20, 1_000]))
    }
    if (way === 'pocket' || way === 'lid') town.sleep(person)
    this.#last = person
  }
}
