/** A Yjs document and a lock in a private room. A room whose name begins with `plain` has no mailbox. */
import { join } from 'comity'
import { mailbox, observeMailbox } from 'comity/mailbox'
import { ComityProvider } from 'comity/yjs'
import { Doc } from 'yjs'
import { addEntry, addParagraphs, until, whenCurrent } from './diary.js'
import { room as name, report, server } from './visit.js'

/** The pause between two locks, and between two looks at the thread, ms: the shortest that browsers repeat a timer. */
const pause = 4

const query = new URLSearchParams(location.search)

const room = await join(name, {
  defaults: '2027-02',
  secret: query.get('secret') ?? '',
  create: !query.has('invited'),
  signaling: server,
  iceServers: [],
  ...(!name.startsWith('plain') && { mailbox: mailbox(server, { changes: query.has('changes') }) }),
})
const provider = new ComityProvider(room, 'diary', new Doc())
const { doc } = provider
const takeLock = (): Promise<number> => room.locks.request('pen', async () => performance.now())
const [shown, locked] = await Promise.all([whenCurrent(doc), takeLock()])

let [lookedAt, longest] = [performance.now(), 0]
setInterval(() => {
  longest = Math.max(longest, performance.now() - lookedAt)
  lookedAt = performance.now()
}, pause)

globalThis.diary = {
  arrival: { shown, locked },
  async write(letters) {
    addParagraphs(doc, letters)
    addEntry(doc)
    await Promise.all([room.store.set('lastVisit', doc.getText().length), provider.flush()])
    await until(() => room.unsaved.current === 0 && ['current', 'unused'].includes(observeMailbox(room).current.state))
  },
  leave: () => room.leave(),
  async lock(ms) {
    addEntry(doc)
    const samples: number[] = []
    for (const end = performance.now() + ms; performance.now() < end;) {
      const began = performance.now()
      samples.push((await takeLock()) - began)
      await new Promise((resolve) => setTimeout(resolve, pause))
    }
    return samples
  },
  longestTask() {
    const result = longest
    longest = 0
    return result
  },
}
report('arrived')
