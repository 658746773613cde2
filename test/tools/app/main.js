// The app of a user, written once for every tool: pages of several browsers count together, one at a time.
// `?pages=3&signaling=ws://...`: how many pages there are, and the server that introduces their browsers.
import { createFence, join, StaleFenceError } from 'comity'

const turns = 5

async function count() {
  const query = new URLSearchParams(location.search)
  const pages = Number(query.get('pages') ?? 1)
  const signaling = query.get('signaling')
  const room = await join('tally', signaling === null ? {} : { signaling })
  document.title = 'joined'
  await until(room.members, (members) => members.length === pages)

  const fence = createFence()
  let past = { name: 'tally', token: 0 }
  for (let turn = 0; turn < turns; turn++) {
    await room.locks.request('tally', async (lock) => {
      fence.admit(lock)
      const tally = await room.store.get('tally')
      await room.store.set('tally', (tally?.value ?? 0) + 1, { fence: lock })
      past = { name: lock.name, token: lock.token }
    })
  }
  await refused(room.store.set('tally', -1, { fence: past }))
  // Variables are in the worker's second script, which is a chunk of its own.
  await room.variable('done').set(true)
  // A turn that two pages had at once would be missing here.
  await until(room.store.observe('tally'), (tally) => tally?.value === turns * pages)
  document.title = `tally ${turns * pages}`
}

async function until(observable, isReached) {
  for await (const value of observable) if (isReached(value)) return
}

/** A write of a holder whose turn is over. */
async function refused(write) {
  const error = await write.then(
    () => new Error('a write with the token of a released lock was taken'),
    (reason) => reason,
  )
  if (!(error instanceof StaleFenceError)) throw error
}

count().catch((error) => {
  document.title = `failed: ${error}`
  console.error(error)
})
