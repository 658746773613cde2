import { type ReactNode, useState } from 'react'
import { describeError, type Question } from './status.ts'

/** A box with a button for each choice. A choice that fails shows its error. */
export function Notice({ title, text, values = [], choices }: Question): ReactNode {
  const [failure, setFailure] = useState('')
  const [isBusy, setBusy] = useState(false)
  async function answer(choose: () => unknown): Promise<void> {
    setBusy(true)
    setFailure(await Promise.resolve(choose()).then(() => '', describeError))
    setBusy(false)
  }
  return (
    <div className="notice" role="alert">
      {title && <h2>{title}</h2>}
      <p>{text}</p>
      {values.map(([label, value]) => (
        <dl key={label}>
          <dt>{label}</dt>
          <dd>{value}</dd>
        </dl>
      ))}
      <fieldset disabled={isBusy}>
        {Object.entries(choices).map(([label, choose]) => (
          // The second half of a double click would answer the next notice unread.
          <button key={label} type="button" onClick={({ detail }) => detail < 2 && answer(choose)}>
            {label}
          </button>
        ))}
      </fieldset>
      <p>{failure}</p>
    </div>
  )
}
