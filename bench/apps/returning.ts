/** The page of `returning.ts`: the only member of a room. It shows its guests the `#` part that it was loaded with. */
import { join } from 'comity'
import { type Guests, serveGuests } from 'comity/guests'

async function serve(): Promise<Guests> {
  const { signaling = '', secret = '' } = Object.fromEntries(new URLSearchParams(location.search))
  const room = await join('returning', { signaling, secret, iceServers: [] })
  const guests = serveGuests(room)
  const title = room.variable<string>('title')
  void title.set(location.hash.slice(1))
  guests.share('title', title)
  return guests
}

declare global {
  var servedGuests: Promise<Guests>
}
globalThis.servedGuests = serve()
