// Two pages of different origins run this, and each posts what it has seen to `?report`.
import { createSecret, forget, join } from 'comity'
import { hasUnsentWork, mailbox, observeSaving } from 'comity/mailbox'
import { ComityProvider } from 'comity/yjs'
import { Doc } from 'yjs'

/** How long the link has to stay, ms: longer than the 30 s after which a dial that has not connected ends. */
const linkTime = 35_000
/** After this the page reports where it waits, ms: twice the time of a whole run. */
const patience = 80_000

const query = new URLSearchParams(location.search)
const seen = {}
addEventListener('error', ({ message }) => (seen.uncaught = message))
const describe = (error) => `${error.name}: ${error.message}`
const outcomeOf = (call) => call.then(() => 'ok', describe)

const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms))

let step = 'join'
let dials = 0
globalThis.RTCPeerConnection = class extends RTCPeerConnection {
  constructor(configuration) {
    super(configuration)
    dials++
  }
}

async function until(observable, isReached) {
  for await (const value of observable) if (isReached(value)) return
}

async function workTogether() {
  const room = await join('together', { signaling: query.get('signaling'), serverRelay: false, iceServers: [] })
  step = 'first lock'
  const { locks, store } = room
  const count = () =>
    locks.request('tally', async (fence) => store.set('tally', ((await store.get('tally'))?.value ?? 0) + 1, { fence }))
  const doc = new Doc()
  await new ComityProvider(room, 'text', doc).loaded
  doc.getText().insert(0, 'x')
  await count()
  await until(store.observe('tally'), (tally) => tally?.value === 2)
  step = 'second lock'
  dials = 0
  await sleep(linkTime)
  await count()
  await until(store.observe('tally'), (tally) => tally?.value === 4)
  Object.assign(seen, { furtherDials: dials, text: doc.getText().toString() })
}

async function saveInMailbox() {
  step = 'saved'
  const [signaling, secret] = [query.get('signaling'), await createSecret('boxed')]
  const options = { secret, signaling, mailbox: mailbox(signaling), iceServers: [] }
  const before = await hasUnsentWork('boxed', { secret })
  const room = await join('boxed', options)
  const { doc } = new ComityProvider(room, 'text', new Doc())
  doc.getText().insert(0, 'x')
  await room.store.set('note', 'sent')
  await until(observeSaving(room), ({ state, error }) => {
    if (error) throw error
    return state === 'saved'
  })
  await room.leave()
  seen.hasUnsentWork = before || (await hasUnsentWork('boxed', { secret }))
}

async function exportAndForget() {
  step = 'export and forget'
  const room = await join('alone')
  await room.store.set('note', 'stored')
  await room.variable('done').set(true)
  seen.export = await outcomeOf(room.export())
  await room.leave()
  seen.forget = await outcomeOf(forget('alone', { acceptDataLoss: true }))
  seen.note = (await (await join('alone')).store.get('note'))?.value ?? null
}

async function giveUp() {
  await sleep(patience)
  throw new Error(`waits at: ${step}, after ${dials} dials`)
}

Promise.race([workTogether().then(saveInMailbox).then(exportAndForget), giveUp()])
  .catch((error) => (seen.error = describe(error)))
  .then(() => fetch(query.get('report'), { method: 'POST', mode: 'no-cors', body: JSON.stringify(seen) }))
