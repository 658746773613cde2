/** One question: its choices, its clock, and then its solution. */
import { type ReplicatedView, useRoom } from 'comity/react'
import { type ReactNode, useEffect, useEffectEvent, useState } from 'react'
import type { Send } from './app'
import { type Question as Asked, questions } from './questions'
import { type Action, awaited, type Quiz, secondsToAnswer, secondsUntil } from './rules'
import { useNames } from './use-names'

type Game = ReplicatedView<Quiz, Action>

/** Time between two looks at the clock, ms. Players do not notice a delay of that length. */
const lookEvery = 250

export function Question({ game, send }: { game: Game; send: Send }): ReactNode {
  const { user } = useRoom()
  const nameOf = useNames()
  const { question, endsAt, players, answers } = game.current
  const { text, choices, right } = questions[question] as Asked
  const chosen = answers[question]?.get(user)?.choice
  const isSolved = isSolvedIn(game)
  const secondsLeft = useSecondsLeft(game)

  // Any page may say that the time is up.
  const reveal = useEffectEvent(() => send({ type: 'reveal', question }))
  const isTimeUp = secondsLeft === 0 && endsAt !== null
  useEffect(() => {
    if (isTimeUp) reveal()
  }, [isTimeUp])

  return (
    <>
      <p className="step row">
        <span>
          Question {question + 1} of {questions.length}
        </span>
        {!isSolved && <span role="timer">{secondsLeft} s</span>}
      </p>
      <progress max={secondsToAnswer} value={isSolved ? 0 : secondsLeft} aria-hidden />
      <h1>{text}</h1>
      <div className="choices">
        {choices.map((label, choice) => (
          <button
            key={label}
            type="button"
            className={isSolved ? (choice === right ? 'right' : 'wrong') : undefined}
            aria-pressed={choice === chosen}
            disabled={isSolved || chosen !== undefined || !players.includes(user)}
            onClick={() => send({ type: 'answer', question, choice, endsAt: endsAt ?? 0 })}
          >
            {label}
          </button>
        ))}
      </div>
      <output>{verdict(game, user, isSolved)}</output>
      {isSolved ? (
        <button type="button" className="primary" onClick={() => send({ type: 'next', after: question })}>
          {question + 1 < questions.length ? 'Next question' : 'Show the result'}
        </button>
      ) : (
        <p className="row">
          <small>Still thinking: {awaited(game.current).map(nameOf).join(', ') || 'no player'}</small>
          <button type="button" className="quiet" onClick={() => send({ type: 'reveal', question })}>
            Stop waiting
          </button>
        </p>
      )}
    </>
  )
}

/** Whether the present question has ended. A prediction could give the solution away, and then take it back. */
export function isSolvedIn({ current: { round, question }, confirmed }: Game): boolean {
  const isAsked = question in questions && confirmed.round === round && confirmed.question === question
  return isAsked && confirmed.endsAt === null
}

function verdict({ current, confirmed }: Game, user: string, isSolved: boolean): string {
  const { question } = current
  const { choices, right } = questions[question] as Asked
  const answer = confirmed.round === current.round ? confirmed.answers[question]?.get(user) : undefined
  if (!answer && current.answers[question]?.has(user)) return 'Sending your answer…'
  if (!isSolved) return answer ? `Sent: ${answer.worth} points if it is right.` : ''
  return answer?.choice === right ? `Right! You get ${answer.worth} points.` : `The right answer: ${choices[right]}.`
}

/** The whole seconds until the time for the present question is up. It keeps its value once the question has ended. */
function useSecondsLeft({ current: { endsAt }, now }: Game): number {
  const [seconds, setSeconds] = useState(secondsToAnswer)
  useEffect(() => {
    if (endsAt === null) return
    const look = () => setSeconds(secondsUntil(endsAt, now()))
    look()
    const timer = setInterval(look, lookEvery)
    return () => clearInterval(timer)
  }, [endsAt, now])
  return seconds
}
