import { useRef } from 'react'
import { useInsertionEffect } from './react-package.js'

/** The value of the last committed render. It is set before the effects of any component run. */
export function useLatest<T>(value: T): { readonly current: T } {
  const latest = useRef(value)
  useInsertionEffect(() => {
    latest.current = value
  })
  return latest
}
