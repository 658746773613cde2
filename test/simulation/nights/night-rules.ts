/** The game of a week of nights, in three releases of its app. Its state lists each action with its result. */
import type { ActionContext, ReplicateOptions } from '../../../src/reducer/index.js'

export type Move =
  /** `release` is set by `migrateAction`, so that an old goal keeps its points. */
  | { readonly type: 'goal'; readonly id: string; readonly release?: number }
  | { readonly type: 'seat'; readonly id: string; readonly seat: number }
  | { readonly type: 'joker'; readonly id: string }

export type Step = Move | { readonly type: 'online'; readonly users: readonly string[] }

/** An applied move: its id, its points, its die and its moment. A seat has its number in place of points. */
export type Row = readonly [id: string, points: number, die: number, madeAt: number]

export interface Match {
  readonly rows: readonly Row[]
  /** The id of the move that has taken each seat. */
  readonly seats: Readonly<Record<number, string>>
  readonly online: readonly string[]
  /** For each `online` action, by its user and moment: the id of the move before it, and whether it removed a user. */
  readonly reports: Readonly<Record<string, readonly [after: string, removes: boolean]>>
  /** Only a release that raises `version` adds this field. */
  readonly jokers?: number
}

/** What one guest sees: the state without `reports`, and a hand that no other guest may see. */
export type MatchView = Omit<Match, 'reports'> & { readonly hand: string }

/** What the app does at a deploy: nothing, raise `version`, or also convert old actions. */
export type Deploys = 'forgotten' | 'version' | 'converted'

/** The rules draw with the default dice, with `dice: 'secret'`, or not at all. */
export type Dice = 'open' | 'secret' | 'none'

export const releaseMax = 2

/** After every fifth move the rules refuse `online` actions, until the next move. */
export function isPaused({ rows }: Match): boolean {
  return rows.length % 5 === 4
}

/** Release 1 adds jokers and gives more points for a goal, and release 2 gives more again. */
export function rulesOf(
  release: number,
  deploys: Deploys,
  hasOnline: boolean,
  dice: Dice,
): ReplicateOptions<Match, Step> {
  const hasField = release > 0 && deploys !== 'forgotten'
  const reduce = (state: Match, step: Step, { user, madeAt = -1, random }: ActionContext): Match => {
    const withRow = (id: string, points: number): Match => {
      return {
        ...state,
        rows: [...state.rows, [id, points, dice === 'none' ? 0 : Math.floor(random() * 1_000), madeAt]],
      }
    }
    if (step.type === 'online') {
      if (isPaused(state)) throw new Error('the match is paused')
      const report = `${user} at ${madeAt}: ${step.users}`
      const place = [state.rows.at(-1)?.[0] ?? '', state.online.some((one) => !step.users.includes(one))] as const
      return { ...state, online: step.users, reports: { ...state.reports, [report]: place } }
    }
    if (step.type === 'goal') return withRow(step.id, 1 + 2 * (step.release ?? release))
    if (step.type === 'seat') {
      if (state.seats[step.seat]) throw new Error('the seat is taken')
      return { ...withRow(step.id, step.seat), seats: { ...state.seats, [step.seat]: step.id } }
    }
    if (release === 0) throw new Error('this release has no jokers')
    if (!hasField) return withRow(step.id, 0)
    if (state.jokers === undefined) throw new Error('the state was not migrated')
    return { ...withRow(step.id, 0), jokers: state.jokers + 1 }
  }
  return {
    initial: { rows: [], seats: {}, online: [], reports: {}, ...(hasField && { jokers: 0 }) },
    reduce,
    ...(dice === 'secret' && { dice }),
    ...(hasOnline && { online: (users: string[]): Step => ({ type: 'online', users }) }),
    ...(hasField && { version: release, migrate: (state: Match): Match => ({ jokers: 0, ...state }) }),
    ...(deploys === 'converted' && {
      migrateAction: (step: Step, from: number): Step => (step.type === 'goal' ? { release: from, ...step } : step),
    }),
  }
}
