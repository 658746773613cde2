/** A worker of the training in a Node process. The example's page shows the command that starts it. */
import process from 'node:process'
import { join } from 'comity/node'
import { append } from '../shared-log/shared-log.js'
import { spiralTraining } from './spiral.js'
import { train } from './training.js'

const [signaling, name] = process.argv.slice(2)
if (!signaling || !name) {
  console.error('usage: node --import ./scripts/resolve.ts examples/training/worker.ts SIGNALING_URL ROOM')
  process.exit(2)
}

const me = `Node ${process.pid}`
const room = await join(name, { signaling, state: me }).catch((error: Error) => {
  console.error(error.message)
  process.exit(1)
})
// With a goodbye, the tabs need not wait for this worker's lease.
process.once('SIGINT', () => void room.leave().then(() => process.exit()))

function say(text: string): Promise<unknown> {
  console.log(text)
  return append(room, 'log', text)
}

console.log(`${me} has joined, and trains once Start is pressed in a tab`)
for await (const started of room.store.observe('frame/started')) if (started) break
await train(
  room,
  spiralTraining(me, say, async () => {}),
)
await room.leave()
