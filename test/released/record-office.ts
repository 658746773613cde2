/**
 * Records a server's directory with removals, tickets, a document with a gap and a game, for `stored-office.test.ts`:
 * `node --import ./scripts/resolve.ts test/released/record-office.ts VERSION`. It never overwrites a recording.
 */
import { rejects } from 'node:assert'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { gzipSync } from 'node:zlib'
import { Doc } from 'yjs'
import { createSecret, roomAddress } from '../../src/node/index.js'
import { replicate } from '../../src/reducer/index.js'
import { ComityProvider } from '../../src/yjs/index.js'
import { type OfficeFacts, removalsAt, roomName, rules, startServer } from './stored-office.js'

const version = process.argv[2]
if (!/^\d+\.\d+\.\d+$/.test(version ?? ''))
  throw new Error('usage: test/released/record-office.ts VERSION, such as 0.7.0')
const folder = new URL(`office-${version}/`, import.meta.url)
mkdirSync(folder)

const directory = mkdtempSync(join(tmpdir(), 'comity-record-'))
const secret = await createSecret(roomName)
const address = await roomAddress(roomName, secret)
const first = await startServer(directory, secret)
const ann = await first.join('ann')
const tickets = await first.server.withRoom(address, async ({ guests }) => {
  const [open, ended] = [await guests.invite({ expires: Date.UTC(2200, 0) }), await guests.invite()]
  await guests.revoke(ended)
  return { open, ended }
})

for (const name of ['text', 'full']) {
  const provider = new ComityProvider(ann, name, new Doc())
  provider.on('error', () => {})
  provider.doc.getText().insert(0, 'stored')
  await provider.flush()
  if (name === 'full') {
    provider.doc.getText().insert(0, 'refused'.repeat(500))
    await rejects(provider.flush())
  }
  provider.destroy()
}

const game = replicate(ann, 'dice', rules)
for (const word of ['first', 'second']) {
  await game.dispatch(word)
  await rejects(game.dispatch('no'))
}
const rolls = game.confirmed
await Promise.all(['bob', 'cy'].map((user) => first.server.removeUser(address, user)))
await ann.leave()
await first.server.close()
for (const name of ['rooms.mdb', 'signaling.json'])
  writeFileSync(new URL(`${name}.gz`, folder), gzipSync(readFileSync(join(directory, name))))

const second = await startServer(directory, secret)
const back = await second.join('ann')
const later = replicate(back, 'dice', rules)
await later.dispatch('later')
const removals = await removalsAt(second.server.url, address)
const facts: OfficeFacts = { secret, address, tickets, removals, rolls, laterRolls: later.confirmed }
writeFileSync(new URL('facts.json', folder), JSON.stringify(facts))
await back.leave()
await second.server.close()
rmSync(directory, { recursive: true })
