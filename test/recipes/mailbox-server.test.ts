import { execSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { root } from '../../scripts/tree.js'
import { httpStorage } from '../../src/mailbox/storage/http.js'
import type { MailboxStorage, SignalingServer } from '../../src/signaling/index.js'
import { defaultMailboxLimits } from '../../src/signaling/mailbox/limits.js'
import { box, copyOf, listen, newFolder, put, start } from '../../src/signaling/mailbox/test-mailbox.js'
import { mailboxRefusals } from '../../src/signaling/mailbox-protocol.js'
import { blockOf, evaluate, itRunsEveryBlock } from './harness.js'

const page = 'docs/servers/mailbox.md'
const text = readFileSync(join(root, page), 'utf8')
const [first, second] = [copyOf('first'), copyOf('second')]
const clientOf = ({ url }: SignalingServer, address = 'trip'): MailboxStorage => httpStorage({ url, address })

async function serverOf(quote: string, given: object): Promise<SignalingServer> {
  return (await evaluate(blockOf(page, quote), { ...given, createSignalingServer: start }, 'server')) as SignalingServer
}

it("an app's own server stores a copy, and deletes it", async () => {
  const httpServer = createServer((_, response) => response.end('page'))
  await listen(httpServer)
  const server = await serverOf('httpServer', { httpServer, directory: newFolder() })
  await put(clientOf(server), first)
  expect(await clientOf(server).list(box)).toEqual([first.id])
  await evaluate(blockOf(page, 'deleteMailbox'), { server }, 'undefined')
  expect(await clientOf(server).list(box)).toEqual([])
})

it.runIf(process.platform === 'linux')('the shell command deletes one room', async () => {
  const directory = newFolder()
  const server = await start({ mailbox: { directory } })
  const clients = [clientOf(server), clientOf(server, 'other')]
  for (const client of clients) await put(client, first)
  const [, folder] = /^rm -r "\/var\/lib\/comity\/rooms\.mailbox\/(.*)/m.exec(text) ?? []
  execSync(`rm -r "./${folder}`, { cwd: directory })
  expect(await Promise.all(clients.map((client) => client.list(box)))).toEqual([[], [first.id]])
})

it('two servers share a table, which lists the copies in the order of arrival', async () => {
  const { DatabaseSync } = process.getBuiltinModule('node:sqlite')
  const database = new DatabaseSync(':memory:')
  onTestFinished(() => database.close())
  const sql = async (text: string, ...values: (string | Uint8Array)[]) => database.prepare(text).all(...values)
  const [one, two] = [clientOf(await serverOf('ORDER BY', { sql })), clientOf(await serverOf('ORDER BY', { sql }))]
  const [high, low] = first.id > second.id ? [first, second] : [second, first]
  for (const [client, copy] of [
    [one, high],
    [two, low],
    [two, high],
  ] as const)
    await put(client, copy)
  expect(await one.list(box)).toEqual([high.id, low.id])
  await put(two, second, first, second)
  expect([await one.list(box), await one.get(box, second.id)]).toEqual([[second.id], second.bytes])
})

it('the tables have each limit and refusal', () => {
  for (const name of Object.keys(defaultMailboxLimits)) expect(text).toContain(`\n| \`${name}\` |`)
  for (const [name, status] of Object.entries(mailboxRefusals))
    expect(text).toMatch(new RegExp(`^\\| ${status} \\|.*\`${name}\``, 'm'))
})

itRunsEveryBlock(page)
