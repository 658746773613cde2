/** For tests: one process of an app's server with Redis. A token is its user, and SIGUSR2 removes the first user. */
import process from 'node:process'
import { createSignalingServer } from '../signaling/index.js'

const [url = '', room = '', ...names] = process.argv.slice(2)
const users = new Set(names)
const server = await createSignalingServer({
  host: '127.0.0.1',
  port: 0,
  settleMs: 0,
  redis: { url },
  authorize: ({ token = '' }) => users.has(token),
  userOf: ({ token }) => token,
})
console.log(server.url)
process.once('SIGUSR2', async () => {
  const [leaver = ''] = names
  users.delete(leaver)
  await server.removeUser(room, leaver)
  console.log('removed')
})
