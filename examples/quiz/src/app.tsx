/** The page of the laptop and of each phone. A device that does not play is a screen for all. */
import { useReplicated, useRoom } from 'comity/react'
import { type ReactNode, useState } from 'react'
import { Invite } from './invite'
import { isSolvedIn, Question } from './question'
import { questions } from './questions'
import { type Action, type Move, type Quiz, rules, scores } from './rules'
import { useIsNew } from './use-is-new'
import { useNames } from './use-names'

export type Send = (move: Move) => void

const failed = 'That did not work. Try again, or reload the page.'
const lost = 'An answer did not count.'

export function App(): ReactNode {
  const [trouble, setTrouble] = useState('')
  const game = useReplicated('quiz', {
    ...rules,
    onDropped: ({ action }) => action.type === 'answer' && setTrouble(lost),
  })
  const quiz = game.current
  const isPlayer = quiz.players.includes(useRoom().user)
  const isNew = useIsNew([game.isLoaded, isPlayer, quiz.round, quiz.question, isSolvedIn(game)].join())

  function dispatch(action: Action): void {
    // A page also says by itself that the time is up, and the banner outlasts that.
    if (action.type !== 'reveal') setTrouble('')
    game.dispatch(action).catch(() => setTrouble(failed))
  }
  const send: Send = (move) => dispatch({ ...move, round: quiz.round })

  return (
    <>
      <p className="banner" role="status">
        {game.outdated ? 'The quiz was updated. Reload to play on.' : trouble}
      </p>
      {game.isLoaded && (
        <fieldset className="page" disabled={isNew}>
          <main>
            {quiz.question < 0 && <Lobby quiz={quiz} send={send} />}
            {questions[quiz.question] && <Question key={`${quiz.round} ${quiz.question}`} game={game} send={send} />}
            {quiz.question === questions.length && <Result quiz={game.confirmed} send={send} />}
          </main>
          <aside>
            <Entry quiz={quiz} enter={() => dispatch({ type: 'enter' })} />
            <Scores quiz={game.confirmed} />
            <Invite />
          </aside>
        </fieldset>
      )}
    </>
  )
}

function Lobby({ quiz, send }: { quiz: Quiz; send: Send }): ReactNode {
  return (
    <>
      <h1 className="lobby">Party quiz</h1>
      <p>{questions.length} questions. A quick answer gives more points. Start once all are here.</p>
      {quiz.players.length > 0 && (
        <button type="button" className="primary" onClick={() => send({ type: 'next', after: -1 })}>
          Start the quiz
        </button>
      )}
    </>
  )
}

function Entry({ quiz, enter }: { quiz: Quiz; enter: () => void }): ReactNode {
  const { user } = useRoom()
  if (quiz.players.includes(user) || quiz.question === questions.length) return null
  return (
    <section className="card entry">
      <button type="button" className="primary" onClick={enter}>
        Play on this device
      </button>
      <small>Or let it be the screen for all.</small>
    </section>
  )
}

function Result({ quiz, send }: { quiz: Quiz; send: Send }): ReactNode {
  const nameOf = useNames()
  const all = scores(quiz)
  const best = all.filter(({ score }) => score === all[0]?.score).map(({ user }) => nameOf(user))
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
        All players stay, and begin at 0 points. Or <a href="#new">start a quiz for other players</a>.
      </small>
    </>
  )
}

function Scores({ quiz }: { quiz: Quiz }): ReactNode {
  const { user: own } = useRoom()
  const nameOf = useNames()
  if (quiz.players.length === 0) return null
  return (
    <ol className="card scores" aria-label="Scores">
      {scores(quiz).map(({ user, score }) => (
        <li key={user} aria-current={user === own}>
          <span>{nameOf(user)}</span>
          <b>{score}</b>
        </li>
      ))}
    </ol>
  )
}
