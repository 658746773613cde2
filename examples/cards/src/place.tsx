/** A player's own part of the page: first the form for a name, and then the hand. */
import { type FormEvent, type ReactNode, useState } from 'react'
import { Face, Pip } from './card'
import { type Card, fits, type Move, nameMax, rankOf, suits, type View } from './rules'
import { useIsNew } from './use-is-new'
import { useTask } from './use-task'

type Send = (move: Move) => void

interface Props {
  readonly view: View
  readonly user: string
  readonly dispatch: (move: Move) => Promise<unknown>
}

export function Place({ view, user, dispatch }: Props): ReactNode {
  const { run, isBusy, refusal } = useTask()
  const send: Send = (move) => run(dispatch(move))
  const { hand, phase, turn } = view
  // A tap on the hand moves its cards and buttons, and the turn may come back at once.
  const [taps, setTaps] = useState(0)
  const isNew = useIsNew(String(taps)) && taps > 0
  return (
    <fieldset className="place" disabled={isBusy || isNew} aria-busy={isBusy}>
      <output>{refusal}</output>
      {!hand && <NameForm send={send} />}
      {hand && phase === 'lobby' && <p>You have a seat. The table deals when all are here.</p>}
      {hand && phase === 'playing' && (
        <Hand view={view} isInTurn={turn === user} send={send} onTap={() => setTaps(taps + 1)} />
      )}
      {hand && phase === 'over' && <p>Keep this page open for a rematch.</p>}
    </fieldset>
  )
}

function NameForm({ send }: { send: Send }): ReactNode {
  const [name, setName] = useState('')
  function submit(event: FormEvent): void {
    event.preventDefault()
    send({ type: 'sit', name })
  }
  return (
    <form onSubmit={submit}>
      <label>
        Your name
        <input
          required
          maxLength={nameMax}
          autoComplete="nickname"
          value={name}
          onChange={({ target }) => setName(target.value)}
        />
      </label>
      <button type="submit" className="primary">
        Take a seat
      </button>
    </form>
  )
}

interface HandProps {
  readonly view: View
  readonly isInTurn: boolean
  readonly send: Send
  readonly onTap: () => void
}

function Hand({ view, isInTurn, send, onTap }: HandProps): ReactNode {
  const { hand, top, suit, hasDrawn, turnNumber } = view
  /** The eight for which the player is choosing a suit. A second tap puts it back. */
  const [eight, setEight] = useState<Card | null>(null)
  const playable = hand?.filter((card) => isInTurn && top && fits(card, top, suit)) ?? []
  if (eight && !playable.includes(eight)) setEight(null)

  function move(action: Move): void {
    onTap()
    send(action)
  }

  function choose(card: Card): void {
    const isEight = rankOf(card) === '8'
    setEight(isEight && card !== eight ? card : null)
    if (isEight) onTap()
    else move({ type: 'play', card, turnNumber })
  }

  return (
    <>
      <div className="hand" data-in-turn={isInTurn}>
        {hand?.map((card) => (
          <button
            key={card}
            type="button"
            disabled={!playable.includes(card)}
            aria-pressed={card === eight}
            onClick={() => choose(card)}
          >
            <Face card={card} />
          </button>
        ))}
      </div>
      {eight ? (
        <div className="moves suits">
          Next suit
          {suits.map((suit) => (
            <button
              key={suit}
              type="button"
              aria-label={suit}
              onClick={() => move({ type: 'play', card: eight, suit, turnNumber })}
            >
              <Pip suit={suit} />
            </button>
          ))}
        </div>
      ) : (
        <div className="moves">
          <button
            type="button"
            className="primary"
            disabled={!isInTurn || hasDrawn}
            onClick={() => move({ type: 'draw', turnNumber })}
          >
            Draw a card
          </button>
          <button
            type="button"
            className="primary"
            disabled={!isInTurn || !hasDrawn}
            onClick={() => move({ type: 'pass', turnNumber })}
          >
            Pass
          </button>
        </div>
      )}
    </>
  )
}
