/** Who did what when, and was shown what. */
import type { World } from '../../../src/simulation/doubles/world.js'
import type { Verdict } from './judge.js'
import type { Work } from './work.js'

interface Line {
  readonly at: number
  readonly text: string
  readonly work: Work | undefined
}

/** A story has this many lines from before its work began, and at most so many after that. They fit one screen. */
const lines = { before: 8, most: 50 } as const
const dayMs = 86_400_000

export class Story {
  readonly #world: World
  readonly #lines: Line[] = []

  constructor(world: World) {
    this.#world = world
  }

  tell(text: string, work?: Work): void {
    this.#lines.push({ at: this.#world.now, text, work })
    this.#world.note(text)
  }

  /** All that happened. */
  get whole(): string {
    return this.#lines.map(textOf).join('\n')
  }

  /** What led to the verdict. It leaves out the work of other kinds. */
  of({ rule, sentence, at, work, since = work?.begunAt }: Verdict): string {
    const told = this.#lines.filter((line) => line.at <= at && (!line.work || line.work.kind === work?.kind))
    const begin = since === undefined ? told.length - lines.most / 2 : told.findIndex((line) => line.at >= since)
    const shown = told.slice(Math.max(0, begin - lines.before)).map(textOf)
    const excess = shown.length - lines.most
    if (excess > 1) shown.splice(2 * lines.before, excess, `  (${excess} lines are left out)`)
    return [...shown, textOf({ at, text: `FAILED ${rule}: ${sentence}`, work })].join('\n')
  }
}

function textOf({ at, text }: Line): string {
  return `day ${Math.floor(at / dayMs) + 1} ${new Date(at).toISOString().slice(11, 22)}  ${text}`
}
