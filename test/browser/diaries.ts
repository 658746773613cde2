/** Collects what pages write by `pages/diary.ts`, for the report of a failed test. It never asks a page, which may be blocked. */
import type { BrowserContext, Page } from '@playwright/test'
import { type DiaryLine, diaryMark } from './pages/diary.js'

/** The most lines that are kept of a page: several elections and changes of members, and about one screen. */
const linesMax = 50

/** What one page has written. */
export class Diary {
  /** The last status and the last `onWaiting` of each room that the page has joined. */
  readonly #rooms = new Map<string, { status: string; waiting: string }>()
  readonly #lines: string[] = []
  /** Null while the page is open. */
  #end: string | null = null

  /** Takes any message of the page's console, and keeps those of the diary. */
  hear(message: string): void {
    if (!message.startsWith(diaryMark) || hasFailed()) return
    const { room, topic, text } = JSON.parse(message.slice(diaryMark.length)) as DiaryLine
    const known = this.#rooms.get(room) ?? { status: 'left', waiting: 'nothing' }
    if (topic === 'status') this.#rooms.set(room, { ...known, status: text })
    if (topic === 'waiting') known.waiting = `${text} at ${timeOfDay()}`
    const name = this.#rooms.size > 1 ? `${JSON.stringify(room)} ` : ''
    this.#note(name + { status: `room.status: ${text}`, waiting: `onWaiting: ${text}`, debug: text }[topic])
    diaries.add(this)
  }

  /** The page has closed or crashed. What the fixtures close after a failure still counts as open. */
  end(how: 'closed' | 'crashed'): void {
    if (this.#end !== null || hasFailed()) return
    this.#end = how
    this.#note(`the page has ${how}`)
  }

  get isOpen(): boolean {
    return this.#end === null
  }

  /** The page's part of the report, under that name. */
  describe(name: string): string {
    const rooms = [...this.#rooms].flatMap(([room, { status, waiting }]) => [
      `  room ${JSON.stringify(room)}: ${status}`,
      `    onWaiting last said: ${waiting}`,
    ])
    return [`${name} (${this.#end ?? 'open'})`, ...rooms, '  debug log:', ...this.#lines].join('\n')
  }

  #note(text: string): void {
    if (this.#lines.push(`    ${timeOfDay()} ${text}`) > linesMax) this.#lines.shift()
  }
}

/** The diaries of the pages that have joined a room, and are open or have ended during the present test. */
const diaries = new Set<Diary>()
const ofPages = new WeakMap<Page, Diary>()
let hasFailed = (): boolean => false

/** Collects the diary of this page. May be called again for the same page. */
export function followPage(page: Page): void {
  if (ofPages.has(page)) return
  const diary = new Diary()
  ofPages.set(page, diary)
  page.on('console', (message) => diary.hear(message.text()))
  page.on('crash', () => diary.end('crashed'))
  page.on('close', () => diary.end('closed'))
}

/** Collects the diaries of the pages that this context opens from now on. */
export function followContext(context: BrowserContext): void {
  context.on('page', followPage)
}

/** A test begins. The diaries stand still once `isFailed` returns true, so that they end with the failure. */
export function beginDiaries(isFailed: () => boolean): void {
  hasFailed = isFailed
  for (const diary of diaries) if (!diary.isOpen) diaries.delete(diary)
}

/** The diaries as text, in the order in which the pages first joined. Empty if no page has joined a room. */
export function describeDiaries(): string {
  return [...diaries].map((diary, i) => diary.describe(`page ${i + 1}`)).join('\n\n')
}

function timeOfDay(): string {
  return new Date().toISOString().slice(11, 23)
}
