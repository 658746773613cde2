/** The page of the laptop and of each phone. A device that enters no name is a screen for all. */
import { useReplicated, useRoom, useWaiting } from 'comity/react'
import { type ReactNode, useState } from 'react'
import { Invite } from './invite'
import { NameForm } from './name-form'
import { Question } from './question'
import { questions } from './questions'
import { type Action, type Move, type Quiz, rules, scores } from './rules'

export type Send = (move: Move) => void

const failed = 'That did not work. Try again, or reload the page.'
const lost = 'An answer did not count.'

export function App(): ReactNode {
  const game = useReplicated('quiz', rules)
  const quiz = game.current

  const [hasFailed, setFailed] = useState(false)
  // The rules refuse only names, and the form says why.
  const settle = (error?: Error) => setFailed(error !== undefined && error.name !== 'ActionRefusedError')
  const dispatch = (action: Action) => game.dispatch(action).then(() => settle(), settle)
  const send: Send = (move) => void dispatch({ ...move, round: quiz.round })
  const isLost = game.dropped.some(({ action }) => action.type === 'answer' && action.round === quiz.round)
  const trouble = useWaiting() ? 'Looking for the others…' : hasFailed ? failed : isLost && lost

  return (
    <>
      <p role="status">{game.outdated ? 'The quiz was updated. Reload to play on.' : trouble}</p>
      {game.isLoaded && (
        <div className="page">
          <main>
            {quiz.question < 0 && <Lobby quiz={quiz} send={send} />}
            {questions[quiz.question] && <Question key={`${quiz.round} ${quiz.question}`} game={game} send={send} />}
            {quiz.question === questions.length && <Result quiz={game.confirmed} send={send} />}
          </main>
          <aside>
            <NameForm quiz={game.confirmed} enter={(name) => dispatch({ type: 'enter', name })} />
            <Scores quiz={game.confirmed} />
            <Invite />
          </aside>
        </div>
      )}
    </>
  )
}

function Lobby({ quiz, send }: { quiz: Quiz; send: Send }): ReactNode {
  return (
    <>
      <h1 className="lobby">Party quiz</h1>
      <p>{questions.length} questions. A quick answer gives more points. Start once all are here.</p>
      {quiz.names.size > 0 && (
        <button type="button" className="primary" onClick={() => send({ type: 'next', after: -1 })}>
          Start the quiz
        </button>
      )}
    </>
  )
}

function Result({ quiz, send }: { quiz: Quiz; send: Send }): ReactNode {
  const all = scores(quiz)
  const best = all.filter(({ score }) => score === all[0]?.score).map(({ name }) => name)
  return (
    <>
      <p className="step">That was the last question</p>
      <h1>
        {best.join(' and ')} {best.length === 1 ? 'wins' : 'win'}!
      </h1>
      <button type="button" className="primary" onClick={() => send({ type: 'again' })}>
        Play again
      </button>
      <small>
        All players stay, and begin at 0 points. Or <a href="./">start a quiz for other players</a>.
      </small>
    </>
  )
}

function Scores({ quiz }: { quiz: Quiz }): ReactNode {
  const { user: own } = useRoom()
  if (quiz.names.size === 0) return null
  return (
    <ol className="card scores" aria-label="Scores">
      {scores(quiz).map(({ user, name, score }) => (
        <li key={user} aria-current={user === own}>
          <span>{name}</span>
          <b>{score}</b>
        </li>
      ))}
    </ol>
  )
}
