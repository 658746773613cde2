/** Joins the private room of the link, or founds one. */
import { createSecret, type JoinOptions } from 'comity'
import { RoomProvider } from 'comity/react'
import { StrictMode } from 'react'
import { createRoot } from 'react-dom/client'
import { App } from './app'
import { Unopened } from './unopened'
import './style.css'

const invitation = location.hash.slice(1)
const secret = invitation || (await createSecret('quiz'))
history.replaceState(null, '', `#${secret}`)
addEventListener('hashchange', () => location.reload())

const options: JoinOptions = {
  signaling: '/signal',
  secret,
  create: !invitation,
  partition: 'continue', // the devices that are awake go on,
  continueAfter: 2_000, // once the others have been silent for 2 s
}

const root = createRoot(document.getElementById('app') as HTMLElement, {
  onUncaughtError: (error) => root.render(<Unopened error={error} />),
})
root.render(
  <StrictMode>
    <RoomProvider name="quiz" options={options}>
      <App />
    </RoomProvider>
  </StrictMode>,
)
