import { StrictMode } from 'react'
import { createRoot } from 'react-dom/client'
import { ReloadOffer } from './updates.tsx'
import { UploadFailures } from './uploads.tsx'

const root = createRoot(document.querySelector('main') as HTMLElement)
const readTicket = (): string | undefined => /^#view\/(.*)/.exec(location.hash)?.[1]
const ticket = readTicket()

/** A guest downloads none of the members' code. */
async function start(): Promise<void> {
  if (ticket !== undefined) return (await import('./guest.tsx')).showVisit(root, ticket)
  if (import.meta.env.PROD) navigator.serviceWorker?.register('/sw.js').catch(console.warn)
  const { App } = await import('./app.tsx')
  root.render(
    <StrictMode>
      {import.meta.env.PROD && <ReloadOffer />}
      <App />
      <UploadFailures />
    </StrictMode>,
  )
}

// A link that is pasted into an open page changes only the part after the #, which loads nothing.
addEventListener('hashchange', () => readTicket() !== ticket && location.reload())
start().catch((error) => {
  console.warn(error)
  root.render(<p role="alert">The app has not loaded. Check your connection, and reload the page.</p>)
})
