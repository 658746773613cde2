/** A visit with a mailbox in the page's memory, which counts its downloads. */
import { join } from '../../../src/index.js'
import { mailbox, observeMailbox } from '../../../src/mailbox/index.js'

/** The bytes of copies, by their ids. */
export type Copies = Record<string, number[]>

declare global {
  interface Window {
    countVisit: typeof countVisit
  }
}

/** Resolves when the box has the raised counter and the page has left. */
async function countVisit(options: { signaling: string; secret: string; copies: Copies }) {
  const { signaling, secret, copies } = options
  let downloads = 0
  const storage = mailbox({
    list: async () => Object.keys(copies),
    async get(_box, id) {
      downloads += 1
      return copies[id] && new Uint8Array(copies[id])
    },
    async put(_box, id, bytes, replaces) {
      for (const old of replaces) delete copies[old]
      copies[id] = [...bytes]
    },
  })
  const room = await join('trip', { defaults: '2027-01', signaling, secret, mailbox: storage, linger: 0 })
  const visits = await room.counter('visits').add(1)
  const status = observeMailbox(room)
  await new Promise<void>((resolve) => {
    const check = () => room.unsaved.current === 0 && status.current.state === 'current' && resolve()
    for (const observable of [room.unsaved, status]) observable.subscribe(check)
  })
  await room.leave()
  return { visits, downloads, copies }
}

window.countVisit = countVisit
