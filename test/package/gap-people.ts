/** People with the app of `gap-app.ts`, each on a phone of `dropped-phone.ts`, and one trace of all their pages. */
import { setTimeout as pass } from 'node:timers/promises'
import type { Lock, Observable, Room } from '../../src/index.js'
import type { SavingStatus } from '../../src/mailbox/index.js'
import { testChromium } from '../chromium.js'
import { Phone } from './dropped-phone.js'
import type { Gap, Role } from './gap-stories.js'

/** The globals of the app's page. */
export interface App {
  readonly room: Room
  readonly saving: Observable<SavingStatus>
  readonly held: Lock
  readonly seen: string[]
  enter(): Promise<void>
  hold(name: string): Promise<void>
  note(line: string): void
}

declare const window: App

/** Each has its time in ms since 1970. */
const lines: [at: number, line: string][] = []

export function trace(): string {
  const start = lines[0]?.[0] ?? 0
  const sorted = [...lines].sort(([one], [other]) => one - other)
  return sorted.map(([at, line]) => `${((at - start) / 1_000).toFixed(2).padStart(7)} ${line}`).join('\n')
}

export class Person extends Phone {
  readonly name: string

  constructor(folder: string, name: string) {
    super(folder, testChromium())
    this.name = name
  }

  /** Loads the app, and does not join. */
  override async open(url: string): Promise<void> {
    await super.open(url)
    this.page.on('console', (message) => {
      const [, at = Date.now(), line] = /^(?:(\d{13}) )?(.*)/s.exec(message.text()) ?? []
      lines.push([Number(at), `${this.name}: ${line}`])
    })
  }

  /** Resolves when the room is ready, and the box has it. */
  async enter(): Promise<void> {
    await this.page.evaluate(() => window.enter().then(() => window.room.ready))
    await this.saved()
  }

  async saved(): Promise<void> {
    await this.page.waitForFunction(() => window.saving.current.state === 'saved', null, { polling: 20 })
  }

  /** The page's lines since the last call. */
  takeSeen(): Promise<string[]> {
    return this.page.evaluate(() => window.seen.splice(0))
  }

  log(line: string): void {
    lines.push([Date.now(), `${this.name}: === ${line}`])
  }

  async beginGap(gap: Gap): Promise<void> {
    this.cut()
    this.log(`the gap begins (${gap})`)
    if (gap === 'offline') await this.page.context().setOffline(true)
  }

  /** Resolves when the line is back. Its times are in ms since 1970. */
  async haveGap(gap: Gap, ms: number): Promise<{ from: number; to: number }> {
    const begun = this.beginGap(gap)
    const from = Date.now()
    await Promise.all([begun, pass(ms)])
    const to = Date.now()
    this.mend()
    this.log('the line is back')
    if (gap === 'offline') await this.page.context().setOffline(false)
    return { from, to }
  }
}

/** Resolves once all vote, are linked by WebRTC, and read `saved`. */
export async function areTogether(people: readonly Person[]): Promise<void> {
  const areLinked = (count: number): boolean => {
    const { members, status } = window.room
    const isIn = members.current.map(({ self, role, link }) => role === 'voter' && (self || link === 'webrtc'))
    return status === 'ready' && isIn.length === count && isIn.every(Boolean)
  }
  for (const person of people) {
    await person.page.waitForFunction(areLinked, people.length, { polling: 50 })
    await person.saved()
  }
}

/** Resolves with the people of one new room. The first has that role. */
export async function meet(folder: string, url: string, count: number, role: Role = 'leader'): Promise<Person[]> {
  const people = ['Ann', 'Ben', 'Cy'].slice(0, count).map((name) => new Person(folder, name))
  for (const person of people) {
    await person.open(people[0]?.page?.url() ?? url)
    await person.enter()
  }
  await areTogether(people)
  const leads = await Promise.all(
    people.map(({ page }) => page.evaluate(() => window.room.leader === window.room.peerId)),
  )
  const at = leads.indexOf(role === 'leader')
  if (at < 0) throw new Error(`expected a ${role} among the pages`)
  return [...people.splice(at, 1), ...people]
}
