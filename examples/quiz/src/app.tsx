/** The page of the laptop and of each phone. A device that enters no name is a screen for all. */
import { useReplicated, useRoom, useWaiting } from 'comity/react'
import { type ReactNode, useState } from 'react'
import { Invite } from './invite'
import { Question } from './question'
import { questions } from './questions'
import { type Action, nameMax, type Quiz, rules, scores } from './rules'

export type Send = (action: Action) => void

export function App(): ReactNode {
  const { user } = useRoom()
  const game = useReplicated('quiz', rules)
  const quiz = game.current

  const [error, setError] = useState<Error | false>(false) // failure
  const send: Send = (action) => void game.dispatch(action).then(() => setError(false), setError) // failure
  const lost = game.dropped.some(({ action }) => action.type === 'answer') && 'An answer did not count.' // failure
  const trouble = useWaiting() ? 'Looking for the others…' : error ? error.message : lost // failure

  return (
    <>
      <p role="status">{game.outdated ? 'The quiz was updated. Reload to play on.' : trouble /* failure */}</p>
      {game.isLoaded && (
        <div className="page">
          <main>
            {quiz.question < 0 && <Lobby quiz={quiz} send={send} />}
            {questions[quiz.question] && <Question key={quiz.question} game={game} send={send} />}
            {quiz.question === questions.length && <Result quiz={game.confirmed} />}
          </main>
          <aside>
            {!quiz.names.has(user) && quiz.question < questions.length && <NameForm send={send} />}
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

function Result({ quiz }: { quiz: Quiz }): ReactNode {
  const all = scores(quiz)
  const best = all.filter(({ score }) => score === all[0]?.score).map(({ name }) => name)
  return (
    <>
      <p className="step">That was the last question</p>
      <h1>
        {best.join(' and ')} {best.length === 1 ? 'wins' : 'win'}!
      </h1>
      <a href="./">Start a new quiz</a>
    </>
  )
}

function NameForm({ send }: { send: Send }): ReactNode {
  return (
    <form className="card" action={(form) => send({ type: 'enter', name: String(form.get('name')) })}>
      <label htmlFor="name">Your name</label>
      <p className="row">
        <input id="name" name="name" required maxLength={nameMax} autoComplete="nickname" />
        <button type="submit" className="primary">
          Play
        </button>
      </p>
    </form>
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
