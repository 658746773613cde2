/** A link with a ticket opens a guest's page, and any other address the table. A guest downloads no member's code. */
import { StrictMode } from 'react'
import { createRoot } from 'react-dom/client'
import { Closed, Opening } from './notices'
import './style.css'

const link = new URLSearchParams(location.hash.slice(1))
const ticket = link.get('ticket')
addEventListener('hashchange', () => location.reload())

const root = createRoot(document.getElementById('app') as HTMLElement)
root.render(<Opening />)
const opening =
  ticket === null
    ? import('./table-page').then(({ openTable }) => openTable(link))
    : import('./guest-page').then(({ openGuest }) => openGuest(ticket))
opening.then(
  (page) => root.render(<StrictMode>{page}</StrictMode>),
  (error) => root.render(<Closed error={error} />), // the link is cut, or no longer admits this phone
)
