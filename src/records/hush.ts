/** `handleSubmit(record.save)` is a handler that nothing awaits. The banner or the bar shows its refusal, so that is no crash. */
import type { Surroundings } from './surroundings.js'

/** Returns a function that keeps a rejection with that reason from counting as uncaught. A caller still gets it. */
export function hushIn({ events }: Surroundings, signal: AbortSignal): (reason: unknown) => void {
  let hushed: { readonly reason: unknown } | undefined
  function hear(event: Event): void {
    if (!hushed || (event as PromiseRejectionEvent).reason !== hushed.reason) return
    event.preventDefault()
    event.stopImmediatePropagation()
    console.warn('comity: a save was refused', hushed.reason)
  }
  events?.addEventListener('unhandledrejection', hear, { signal, capture: true })
  return (reason) => {
    hushed = { reason }
  }
}
