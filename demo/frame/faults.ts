/** "Try to break it": the faults that a page can cause in its own browser. */
import type { Room } from '../../src/index.js'
import { byId, onPress } from './dom.js'
import { hasServer } from './hosting.js'
import { NetworkSwitch } from './network-switch.js'
import { endWorkers, rememberWorkers } from './workers.js'

/** Half the lease of a lock, ms, so a blocked page keeps its locks. */
const blockFor = 5_000

export interface Faults {
  /** For the option `links`. */
  readonly links: 'auto' | 'webrtc'
  follow(room: Room): void
}

/** Call it before the room opens, since it replaces what the room starts: its worker and its connections. */
export function connectFaults(): Faults {
  rememberWorkers()
  onPress(byId('end-worker', HTMLElement), endWorkers)
  onPress(byId('block-page', HTMLElement), block)
  onPress(byId('come-back', HTMLElement), () => location.reload())
  if (hasServer) connectOfflineSwitch()
  return { links: connectLinksSwitch(), follow }
}

function follow(room: Room): void {
  const leave = byId('leave', HTMLButtonElement)
  leave.disabled = false
  onPress(leave, () => {
    // The content goes first, so that it takes no typing that the room would refuse.
    document.body.classList.add('left')
    leave.disabled = true
    void room.leave()
  })
  const inspect = byId('inspect', HTMLButtonElement)
  inspect.disabled = false
  onPress(inspect, () => {
    inspect.disabled = true
    void import('../../src/inspector/index.js').then((inspector) => inspector.inspect(room, { open: true }))
  })
}

function block(): void {
  const curtain = byId('curtain', HTMLDialogElement)
  curtain.showModal()
  // The dialog is painted two frames later.
  requestAnimationFrame(() =>
    requestAnimationFrame(() => {
      const until = performance.now() + blockFor
      while (performance.now() < until);
      curtain.close()
    }),
  )
}

function connectOfflineSwitch(): void {
  const [network, input] = [new NetworkSwitch(), byId('offline', HTMLInputElement)]
  const show = (): void => {
    input.checked = network.isOffline
  }
  input.addEventListener('change', () => network.set(input.checked))
  for (const change of ['offline', 'online']) addEventListener(change, show)
  show()
}

/** The choice is part of the address, so that it survives the reload that it needs. */
function connectLinksSwitch(): Faults['links'] {
  const input = byId('links-switch', HTMLInputElement)
  input.checked = new URLSearchParams(location.search).get('links') === 'webrtc'
  input.addEventListener('change', () => {
    location.search = input.checked ? '?links=webrtc' : ''
  })
  return input.checked ? 'webrtc' : 'auto'
}
