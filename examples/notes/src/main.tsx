import { StrictMode } from 'react'
import { createRoot } from 'react-dom/client'
import { App, listNotes } from './app'
import './style.css'

const notes = listNotes()
createRoot(document.getElementById('app') as HTMLElement).render(
  <StrictMode>
    <App notes={notes} />
  </StrictMode>,
)
