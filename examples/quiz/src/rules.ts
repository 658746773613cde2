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
/** The longest name, in code units: it fits into a line of the scores on a phone. */
export const nameMax = 16

export interface Answer {
  readonly choice: number
  /** The points that it gives if it is right. */
  readonly worth: number
}

export interface Quiz {
  /** The players' names, by user. */
  readonly names: ReadonlyMap<string, string>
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
  | { readonly type: 'enter'; readonly name: string }
  | { readonly type: 'online'; readonly users: readonly string[] }

const unplayed = { question: -1, endsAt: null, answers: questions.map(() => new Map<string, Answer>()) }

export const rules: ReplicateOptions<Quiz, Action> = {
  initial: { names: new Map(), online: [], round: 0, ...unplayed },
  reduce: (quiz, action, context) => revealIfAnswered(apply(quiz, action, context)),
  online: (users) => ({ type: 'online', users }), // no question waits for a player who is gone
  version,
  migrateAction: (action, from) => ({ version: from, ...action }), // an older answer keeps its points
}

function apply(quiz: Quiz, action: Action, { user, time, madeAt = time }: ActionContext): Quiz {
  if ('round' in action && action.round !== quiz.round) return quiz
  switch (action.type) {
    case 'enter': {
      const objection = objectionTo(action.name, user, quiz)
      if (objection) throw new Error(objection)
      return { ...quiz, names: new Map(quiz.names).set(user, tidy(action.name)) }
    }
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

/** Why this user cannot have that name, as a sentence for the player. Null if the name is free. */
export function objectionTo(name: string, user: string, { names }: Quiz): string | null {
  const key = keyOf(tidy(name))
  if (key === '') return 'Enter a name.'
  const taken = [...names].find(([other, theirs]) => other !== user && keyOf(theirs) === key)
  return taken ? `“${taken[1]}” is taken. Choose another name.` : null
}

/** The name as the scores show it. The cut leaves no half of an emoji. */
function tidy(name: string): string {
  return name
    .replace(/\s+/g, ' ')
    .trim()
    .slice(0, nameMax)
    .replace(/\p{Surrogate}/gu, '')
    .trim()
}

/** Equal for names that differ only in case, spaces, invisible characters or the encoding of an accent. */
function keyOf(name: string): string {
  return name
    .normalize('NFKC')
    .toLowerCase()
    .toUpperCase()
    .replace(/[\s\p{Default_Ignorable_Code_Point}]/gu, '')
}

/** The whole seconds that are left of a question at this time. */
export function secondsUntil(endsAt: number, time: number): number {
  return Math.min(Math.max(Math.ceil((endsAt - time) / 1_000), 0), secondsToAnswer)
}

function revealIfAnswered(quiz: Quiz): Quiz {
  const given = quiz.answers[quiz.question]
  return quiz.endsAt !== null && given?.size && awaited(quiz).length === 0 ? { ...quiz, endsAt: null } : quiz
}

/** The names of the players who are online and have not answered the present question. */
export function awaited({ names, online, answers, question }: Quiz): string[] {
  return online.flatMap((user) => (answers[question]?.has(user) ? [] : (names.get(user) ?? [])))
}

/** The players with their points, the best one first. An open question does not count yet, or it would be given away. */
export function scores(quiz: Quiz): { user: string; name: string; score: number }[] {
  const solved = quiz.answers.slice(0, quiz.endsAt === null ? quiz.question + 1 : quiz.question)
  const scoreOf = (user: string): number =>
    solved.reduce((sum, given, question) => {
      const answer = given.get(user)
      return answer && answer.choice === questions[question]?.right ? sum + answer.worth : sum
    }, 0)
  return [...quiz.names].map(([user, name]) => ({ user, name, score: scoreOf(user) })).sort((a, b) => b.score - a.score)
}
