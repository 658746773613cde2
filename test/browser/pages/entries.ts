import { createElement } from 'react'
import { flushSync } from 'react-dom'
import { createRoot } from 'react-dom/client'
import { peerOf } from '../../../src/client/entry-peer.js'
import { serveGuests, visit } from '../../../src/guests/index.js'
import { createSecret, join } from '../../../src/index.js'
import { inspect } from '../../../src/inspector/index.js'
import { createPairing } from '../../../src/pairing/index.js'
import { RoomProvider, useVariable } from '../../../src/react/index.js'
import { useFeatures } from '../../use-features.js'

declare global {
  interface Window {
    useEntries: typeof useEntries
    /** The peers and visits of all calls of `useEntries`. */
    used: WeakRef<object>[]
  }
}

function Title(): null {
  useVariable('title', { initial: '' })
  return null
}

/** Joins a new room, uses it with the package's entries, and leaves. */
async function useEntries(signaling: string): Promise<void> {
  const pairing = createPairing()
  const secret = await createSecret('used')
  const room = await join('used', { secret, signaling: [signaling, pairing], storage: 'memory', linger: 0 })
  const closeInspector = inspect(room, { open: true })
  const root = createRoot(document.createElement('div'))
  flushSync(() => root.render(createElement(RoomProvider, { room }, createElement(Title))))
  await useFeatures(room)
  const guests = serveGuests(room)
  guests.share('title', room.variable('title'))
  const guest = await visit(await guests.invite(), { signaling })
  await guest.observe('title').loaded
  window.used.push(new WeakRef(peerOf(room)), new WeakRef(guest))
  guest.leave()
  root.unmount()
  closeInspector()
  await room.leave()
  pairing.close()
}

window.used = []
window.useEntries = useEntries
