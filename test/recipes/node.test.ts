import { EventEmitter, once } from 'node:events'
import { expect, it, onTestFinished } from 'vitest'
import {
  createSecret,
  forget,
  join,
  type NodeForgetOptions,
  type NodeJoinOptions,
  type Room,
} from '../../src/node/index.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { temporaryPath } from '../../src/storage/lmdb/test-directories.js'
import { blockOf, evaluate, itRunsEveryBlock } from './harness.js'

const page = 'docs/node.md'

/** The real functions, with a server on loopback and a directory of this test. */
async function surroundings() {
  const server = await createSignalingServer({ host: '127.0.0.1', port: 0 })
  onTestFinished(() => server.close())
  const directory = temporaryPath()
  return {
    directory,
    async join(name: string, options: NodeJoinOptions) {
      const room = await join(name, { ...options, signaling: server.url, ...(options.directory && { directory }) })
      onTestFinished(() => room.leave())
      return room
    },
    forget: (name: string, options: NodeForgetOptions) => forget(name, { ...options, directory }),
  }
}

it('the report lasts in the directory until the room is forgotten', async () => {
  const given = await surroundings()
  const stored = async () => {
    const room = await join('minutes', { directory: given.directory })
    const reading = room.store.get('report')
    return (await reading.finally(() => room.leave()))?.value
  }
  await evaluate(blockOf(page, 'makeReport'), { ...given, makeReport: async () => 'agreed' })
  expect(await stored()).toBe('agreed')
  await evaluate(blockOf(page, 'acceptDataLoss'), given)
  expect(await stored()).toBeUndefined()
})

it('the bot needs its secret, sets a variable that a member saves, and leaves on SIGTERM', async () => {
  const given = await surroundings()
  const secret = await createSecret('minutes')
  const member = await given.join('minutes', { directory: './rooms', secret })
  const block = blockOf(page, 'SIGTERM')
  await expect(evaluate(block, { ...given, process: { env: {} } })).rejects.toThrow('empty string')
  const process = Object.assign(new EventEmitter(), { env: { COMITY_SECRET: secret } })
  const bot = await evaluate<Room>(block, { ...given, process }, 'room')
  process.emit('SIGTERM')
  await once(bot, 'statuschange')
  await member.variable('bot').loaded
  expect([bot.status, member.variable('bot').current]).toEqual(['left', 'online'])
})

itRunsEveryBlock(page)
