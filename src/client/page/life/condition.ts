/** Tells the host how this page is: visible, on a phone, frozen (M4, S4). */
import type { MemberRecord, PageCondition } from '../../../contract/messages.js'
import type { RoomConnection } from '../connection/connection.js'
import { listenToPage } from './listen.js'

/** What the browser says about the device. */
export interface DeviceSigns {
  /** `navigator.userAgentData.mobile`. Undefined in Firefox and Safari. */
  readonly mobile: boolean | undefined
  /** `(pointer: coarse)`: the main pointer is a finger. */
  readonly coarse: boolean
  /**
   * `(any-hover: hover)`: there is another pointer than a finger, as on a laptop with a touch
   * screen.
   */
  readonly hover: boolean
  /** The user agent contains "Android". */
  readonly android: boolean
  /** The user agent names a Mac, as an iPad's does, and the screen takes several fingers. */
  readonly ipad: boolean
}

/** True if the browser may stop hidden pages at any moment, as on phones and tablets. */
export function isPhone({ mobile, coarse, hover, android, ipad }: DeviceSigns): boolean {
  // On Android tablets, Chromium reports that they are not mobile, and Firefox that a pointer can
  // hover, as it does on tablets with a pen. They stop hidden pages all the same.
  return mobile === true || android || ipad || (coarse && !hover)
}

/**
 * How long a page that is being frozen keeps the browser waiting, ms. The worker stops with the
 * page, at the latest when it next runs JavaScript. Within this time it can handle what was sent to
 * it. The page is hidden at that moment, so no user notices.
 */
export const lastWordTakes = 100
/**
 * The same for the only voter, ms. It must first share its vote before it can leave it (M4): a
 * change of voters and a promise, each saved in both tabs.
 */
const sharingTakes = 300

/**
 * Tells the connection how the page is, now and after each change. Returns a function that ends
 * this. `votesAlone` returns true if there are other members, and this peer is the only voter.
 */
export function followCondition(connection: RoomConnection, votesAlone: () => boolean): () => void {
  const phone = isPhone(readSigns())
  const tell = (frozen: boolean) => {
    const condition: PageCondition = { visible: document.visibilityState === 'visible', phone, frozen }
    connection.setCondition(condition)
  }
  const onChange = () => tell(false)
  const onFreeze = () => {
    tell(true)
    if (connection.status?.role === 'leader') keepBusy(votesAlone() ? sharingTakes : lastWordTakes)
  }
  const stop = listenToPage({}, { visibilitychange: onChange, freeze: onFreeze, resume: onChange })
  tell(false)
  return stop
}

/** True if there is one voter, and a linked learner that could vote too. */
export function isLoneVoter(members: readonly MemberRecord[]): boolean {
  const voters = members.filter(({ role }) => role === 'voter')
  return voters.length === 1 && members.some(({ role, connected }) => role === 'learner' && connected)
}

function readSigns(): DeviceSigns {
  const { userAgentData } = navigator as Navigator & { readonly userAgentData?: { readonly mobile?: boolean } }
  return {
    mobile: userAgentData?.mobile,
    coarse: matchMedia('(pointer: coarse)').matches,
    hover: matchMedia('(any-hover: hover)').matches,
    android: navigator.userAgent.includes('Android'),
    ipad: navigator.userAgent.includes('Mac') && navigator.maxTouchPoints > 1,
  }
}

/**
 * Longest step that counts, ms. A longer one means that this thread did not run, and then the
 * worker may not have run either.
 */
const stepMax = 5

/** Blocks this thread for `ms` of its own running time. */
export function keepBusy(ms: number, now: () => number = () => performance.now()): void {
  let left = ms
  let last = now()
  while (left > 0) {
    const at = now()
    left -= Math.min(at - last, stepMax)
    last = at
  }
}
