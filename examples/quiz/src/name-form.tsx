/** Asks for a name until the room has confirmed one. Two phones may ask for the same name at once, and one gets it. */
import { useRoom } from 'comity/react'
import { type FormEvent, type ReactNode, useState, useTransition } from 'react'
import { questions } from './questions'
import { nameMax, objectionTo, type Quiz } from './rules'

/** `quiz` is the confirmed state. `enter` resolves when the room has accepted or refused the name. */
export function NameForm({ quiz, enter }: { quiz: Quiz; enter: (name: string) => Promise<void> }): ReactNode {
  const { user } = useRoom()
  const [name, setName] = useState('')
  const [sent, setSent] = useState<string | null>(null)
  const [isSending, startSending] = useTransition()
  if (quiz.names.has(user) || quiz.question === questions.length) return null

  // Also explains a name that a merge has given to another player.
  const objection = sent === name ? objectionTo(name, user, quiz) : null
  function submit(event: FormEvent): void {
    event.preventDefault()
    setSent(name)
    startSending(() => enter(name))
  }

  return (
    <form className="card" onSubmit={submit}>
      <label htmlFor="name">Your name</label>
      <p className="row">
        <input
          id="name"
          required
          maxLength={nameMax}
          autoComplete="nickname"
          aria-invalid={objection !== null}
          aria-describedby="objection"
          value={name}
          onChange={({ target }) => setName(target.value)}
        />
        <button type="submit" className="primary" disabled={isSending}>
          {isSending ? 'Joining…' : 'Play'}
        </button>
      </p>
      <p id="objection" aria-live="polite">
        {objection}
      </p>
    </form>
  )
}
