/** "Pair a device" on a page of the demo: its transport, its button, and the note on a pairing that has ended. */
import type { Room } from '../../../src/index.js'
import { createPairing, type Pairing } from '../../../src/pairing/index.js'
import { byId, onPress } from '../dom.js'
import { recall, remember } from '../memory.js'
import { takeInvitation } from './address.js'
import { splitFragment } from './link.js'
import { PairingSteps } from './steps.js'

/** Where this tab remembers over a reload that it had a pairing. */
const storageKey = 'comity-demo:paired'

export interface Devices {
  /** For the option `signaling`. */
  readonly transport: Pairing
  /** True if an invitation has opened the page. The inviter has the room then. */
  readonly isInvited: boolean
  follow(room: Room): void
}

/** `code` is the invitation that has opened the page, or null. A page can pair before it has its room. */
export function connectPairing(code: string | null): Devices {
  let [count, isLost] = [0, recall('sessionStorage', storageKey) === true]
  let room: Room | undefined
  const transport = createPairing({
    onChange(devices) {
      if (devices > count) steps.devicePaired()
      count = devices
      setLost(count === 0)
    },
  })
  const steps = new PairingSteps(transport)

  function setLost(now: boolean): void {
    isLost = now
    remember('sessionStorage', storageKey, count > 0 || isLost)
    // A page that reaches another browser in another way misses nothing.
    const reachesOther = room?.members.current.some(({ link }) => link && link !== 'broadcast' && link !== 'memory')
    byId('unpaired', HTMLElement).hidden = !isLost || reachesOther === true
  }

  for (const id of ['pair', 'unpaired-pair']) onPress(byId(id, HTMLElement), () => steps.open())
  onPress(byId('unpaired-dismiss', HTMLElement), () => setLost(false))
  addEventListener('hashchange', (event) => {
    const invitation = splitFragment(location.hash)
    if (invitation.code === null) return
    event.stopImmediatePropagation()
    // The next page takes an invitation to another room.
    if (invitation.room !== new URL(event.oldURL).hash) location.reload()
    else void steps.answer(takeInvitation() ?? '')
  })
  if (code !== null) void steps.answer(code)

  function follow(opened: Room): void {
    room = opened
    room.members.subscribe(() => setLost(isLost))
  }
  return { transport, isInvited: code !== null, follow }
}
