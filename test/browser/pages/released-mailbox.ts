/** A visit with a mailbox in the page's memory, which counts its downloads. */
import { Doc } from 'yjs'
import { join } from '../../../src/index.js'
import * as entry from '../../../src/mailbox/index.js'
import { ComityProvider } from '../../../src/yjs/index.js'

/** The bytes of copies, by their ids. */
export type Copies = Record<string, number[]>

/** What a visit does besides raising a counter. Each member needs release 0.12.0 or later. */
export interface Plan {
  /** Adds 60 KB to the room, and sends changes. */
  readonly addsPhoto?: boolean
  /** Opens a document, and appends this. */
  readonly types?: string
  /** The box takes no copy after the count, so the visit ends when its work is on the disk, and does not leave. */
  readonly isRefused?: boolean
}

declare global {
  interface Window {
    countVisit: typeof countVisit
    hasUnsentWork(secret: string): Promise<boolean>
  }
}

/** A bundler would refuse a name that release 0.11.0 lacks. */
const { hasUnsentWork, mailbox, observeMailbox, observeSaving } = { ...entry }

/** Resolves when the box has the raised counter and the page has left. Without a plan it runs on 0.11.0 too. */
async function countVisit(options: { signaling: string; secret: string; copies: Copies; plan?: Plan | undefined }) {
  const { signaling, secret, copies, plan } = options
  let downloads = 0
  let isRefused = false
  const storage = mailbox({
    list: async () => Object.keys(copies),
    async get(_box, id) {
      downloads += 1
      return copies[id] && new Uint8Array(copies[id])
    },
    async put(_box, id, bytes, replaces) {
      if (isRefused) throw new Error('the test refuses this copy')
      for (const old of replaces) delete copies[old]
      copies[id] = [...bytes]
    },
  })
  // A release up to 0.15.0 needs one of these beside a mailbox.
  const mode = plan ? ({ defaults: '2027-02' } as const) : ({ partition: 'reopen' } as const)
  const room = await join('trip', { ...mode, signaling, secret, mailbox: storage, linger: 0 })
  if (plan?.addsPhoto) await room.store.set('photo', crypto.getRandomValues(new Uint8Array(60_000)))
  const visits = await room.counter('visits').add(1)
  isRefused = plan?.isRefused === true
  const provider = plan?.types === undefined ? undefined : new ComityProvider(room, 'note', new Doc())
  await provider?.loaded
  const text = provider?.doc.getText()
  text?.insert(text.length, plan?.types ?? '')

  const [status, saving] = [observeMailbox(room), plan && observeSaving(room)]
  const isDone = (): boolean =>
    saving
      ? saving.current.state === (plan?.isRefused ? 'local' : 'saved')
      : room.unsaved.current === 0 && status.current.state === 'current'
  await new Promise<void>((resolve) => {
    for (const observable of [room.unsaved, status, saving]) observable?.subscribe(() => isDone() && resolve())
  })
  if (!plan?.isRefused) await room.leave()
  return { visits, downloads, copies, ...(text && { text: text.toString() }) }
}

window.countVisit = countVisit
window.hasUnsentWork = (secret) => hasUnsentWork('trip', { secret })
