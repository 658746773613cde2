/**
 * The rules of the quiz. Each move names its round and its question, and an answer's points follow from the moment at
 * which it was made. So it has the same result when it arrives late, or when a merge applies it again.
 */
import type { ActionContext, ReplicateOptions } from 'comity/reducer'
import { questions } from './questions'

/** The time for one question, s: enough to read it aloud. */
export const secondsToAnswer = 20
const version = 1 // raise it with each change of the rules or the questions
/**
 * For each version, the points for a right answer, and the bonus for each second that was left. The bonus at most
 * doubles them. Keep the lines of older versions.
 */
const points: Record<number, { right: number; perSecond: number }> = {
  1: { right: 100, perSecond: 5 },
}

export interface Answer {
  readonly choice: number
  /** The points that it gives if it is right. */
  readonly worth: number
}

export interface Quiz {
  /** The users that play. Their names are those of `observePeople`. */
  readonly players: readonly string[]
  /** The users that have the quiz open. */
  readonly online: readonly string[]
  /** How many quizzes this party has played before the present one. */
  readonly round: number
  /** The index of the present question: -1 before the first one, and `questions.length` after the last one. */
  readonly question: number
  /** When the time for it is up, ms of the room's clock. Null once its solution is shown. */
  readonly endsAt: number | null
  /** For each question, the answers by user. */
  readonly answers: readonly ReadonlyMap<string, Answer>[]
}

/** What a device does within one round. */
export type Move =
  /** `endsAt` is the question's, as the player saw it. `version` is set only for an answer of an older one. */
  | {
      readonly type: 'answer'
      readonly question: number
      readonly choice: number
      readonly endsAt: number
      readonly version?: number
    }
  | { readonly type: 'reveal'; readonly question: number }
  | { readonly type: 'next'; readonly after: number }
  | { readonly type: 'again' }

export type Action =
  | (Move & { readonly round: number })
  | { readonly type: 'enter' }
  | { readonly type: 'online'; readonly users: readonly string[] }

const unplayed = { question: -1, endsAt: null, answers: questions.map(() => new Map<string, Answer>()) }

export const rules: ReplicateOptions<Quiz, Action> = {
  initial: { players: [], online: [], round: 0, ...unplayed },
  reduce: (quiz, action, context) => revealIfAnswered(apply(quiz, action, context)),
  online: (users) => ({ type: 'online', users }), // no question waits for a player who is gone
  version,
  migrateAction: (action, from) => ({ version: from, ...action }), // an older answer keeps its points
}

function apply(quiz: Quiz, action: Action, { user, time, madeAt = time }: ActionContext): Quiz {
  if ('round' in action && action.round !== quiz.round) return quiz
  switch (action.type) {
    case 'enter':
      return quiz.players.includes(user) ? quiz : { ...quiz, players: [...quiz.players, user] }
    case 'answer': {
      const given = quiz.answers[action.question]
      const rates = points[action.version ?? version]
      if (!given || given.has(user) || !rates) return quiz
      const worth = rates.right + rates.perSecond * secondsUntil(action.endsAt, madeAt)
      const added = new Map(given).set(user, { choice: action.choice, worth })
      return { ...quiz, answers: quiz.answers.map((others) => (others === given ? added : others)) }
    }
    case 'reveal':
      return action.question === quiz.question ? { ...quiz, endsAt: null } : quiz
    case 'next': {
      const question = action.after + 1
      if (question <= quiz.question || question > questions.length) return quiz
      return { ...quiz, question, endsAt: question < questions.length ? time + secondsToAnswer * 1_000 : null }
    }
    case 'again':
      return quiz.question === questions.length ? { ...quiz, ...unplayed, round: quiz.round + 1 } : quiz
    case 'online':
      return { ...quiz, online: action.users }
  }
}

/** The whole seconds that are left of a question at this time. */
export function secondsUntil(endsAt: number, time: number): number {
  return Math.min(Math.max(Math.ceil((endsAt - time) / 1_000), 0), secondsToAnswer)
}

function revealIfAnswered(quiz: Quiz): Quiz {
  const given = quiz.answers[quiz.question]
  return quiz.endsAt !== null && given?.size && awaited(quiz).length === 0 ? { ...quiz, endsAt: null } : quiz
}

/** The players who are online and have not answered the present question. */
export function awaited({ players, online, answers, question }: Quiz): string[] {
  return players.filter((user) => online.includes(user) && !answers[question]?.has(user))
}

/** The players with their points, the best one first. An open question does not count yet, or it would be given away. */
export function scores(quiz: Quiz): { user: string; score: number }[] {
  const solved = quiz.answers.slice(0, quiz.endsAt === null ? quiz.question + 1 : quiz.question)
  const scoreOf = (user: string): number =>
    solved.reduce((sum, given, question) => {
      const answer = given.get(user)
      return answer && answer.choice === questions[question]?.right ? sum + answer.worth : sum
    }, 0)
  return quiz.players.map((user) => ({ user, score: scoreOf(user) })).sort((a, b) => b.score - a.score)
}
