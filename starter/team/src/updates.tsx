import { type ReactNode, useEffect, useState } from 'react'
import { Button } from './action.tsx'

/** The time between two checks of an open page, ms. No event tells it that the server is back, or has a new build. */
const checkMs = 15_000

/** Runs `check` at once, from time to time, when the user comes back or moves on, and when `key` changes. */
export function useChecks(check: () => Promise<void>, key?: string): void {
  useEffect(() => {
    const run = (): unknown => check().catch(console.warn)
    const listening = new AbortController()
    for (const event of ['hashchange', 'online', 'focus']) addEventListener(event, run, { signal: listening.signal })
    const timer = setInterval(run, checkMs)
    run()
    return () => {
      listening.abort()
      clearInterval(timer)
    }
  }, [key])
}

/** Offers a reload if that would show another page: a new build, or the sign-in of a company's proxy. */
export function ReloadOffer(): ReactNode {
  const [reason, setReason] = useState('')
  useChecks(async () => {
    const response = await fetch('/', { redirect: 'manual', cache: 'no-cache' })
    if (response.status >= 500) return
    const build = buildOf(await response.text())
    if (!build) setReason('Your network asks you to sign in.')
    else setReason(build === ownBuild ? '' : 'A new version of this app is ready.')
  })
  if (!reason) return null
  return (
    <div className="notice row">
      <p>{reason} A reload keeps your text.</p>
      <Button label="Reload" onClick={() => location.reload()} />
    </div>
  )
}

/** The names of a page's first script and styles, which have the hashes of their content. */
const buildOf = (html: string): string => [...new Set(html.match(/\/index-[\w.-]+/g))].join()
const ownBuild = buildOf(document.head.innerHTML)
