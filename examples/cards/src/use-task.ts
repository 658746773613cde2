import { useState } from 'react'

export interface Task {
  /** Follows a call that a button has made. */
  run(call: Promise<unknown>): void
  readonly isBusy: boolean
  /** Why the last call was refused, or an empty text. */
  readonly refusal: string
}

/** The state of a group of buttons. They are disabled while a call is under way. */
export function useTask(): Task {
  const [state, setState] = useState({ isBusy: false, refusal: '' })
  function run(call: Promise<unknown>): void {
    setState({ isBusy: true, refusal: '' })
    call.then(
      () => setState({ isBusy: false, refusal: '' }),
      (error) => setState({ isBusy: false, refusal: (error.cause ?? error).message }),
    )
  }
  return { ...state, run }
}
