/** The directory that a release's server has left (`record-office.ts`), in today's code. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { describe, expect, it, onTestFinished } from 'vitest'
import { Doc } from 'yjs'
import { restoreDirectory } from '../../src/keeper/restore-directory.js'
import { until } from '../../src/keeper/test-serving.js'
import { replicate } from '../../src/reducer/index.js'
import { temporaryPath } from '../../src/storage/lmdb/test-directories.js'
import { ComityProvider, GuestProvider } from '../../src/yjs/index.js'
import { visitWith } from './stored-guests.js'
import { type OfficeFacts, removalsAt, rules, startServer } from './stored-office.js'

describe.each([
  ['0.7.0', 'directory'],
  ['0.7.0', 'backup'],
])('the server of release %s, from its %s,', (release, source) => {
  const read = (name: string): Buffer => readFileSync(new URL(`office-${release}/${name}`, import.meta.url))
  const facts = JSON.parse(read('facts.json').toString()) as OfficeFacts

  async function open() {
    const directory = temporaryPath()
    for (const name of ['rooms.mdb', 'signaling.json'])
      writeFileSync(join(directory, name), gunzipSync(read(`${name}.gz`)), { mode: 0o600 })
    if (source === 'backup') await restoreDirectory(directory)
    const office = await startServer(directory, facts.secret)
    onTestFinished(() => office.server.close())
    return office
  }

  it('opens the room for a guest, and refuses an ended ticket', async () => {
    const { server } = await open()
    await expect(visitWith({}, facts.tickets.ended, server.url)).rejects.toMatchObject({ reason: 'revoked' })
    const guest = await visitWith({}, facts.tickets.open, server.url)
    const { doc } = new GuestProvider(guest, 'text', new Doc())
    onTestFinished(() => {
      doc.destroy()
      guest.leave()
    })
    await until(() => expect(doc.getText().toString()).toBe('stored'))
  })

  it('names the same removals, and takes back that of a user who is let in again', async () => {
    const { server, join } = await open()
    expect(await removalsAt(server.url, facts.address)).toEqual(facts.removals)
    await (await join('bob')).leave()
    expect(await removalsAt(server.url, facts.address)).toEqual([facts.removals[1]])
  })

  it('has the game with its next dice, and tells of the edits that it refused', async () => {
    const room = await (await open()).join('ann')
    onTestFinished(() => room.leave())
    const game = replicate(room, 'dice', rules)
    await game.loaded
    expect(game.confirmed).toEqual(facts.rolls)
    await game.dispatch('later')
    expect(game.confirmed).toEqual(facts.laterRolls)

    const provider = new ComityProvider(room, 'full', new Doc())
    onTestFinished(() => provider.doc.destroy())
    const error = await new Promise((resolve) => provider.on('error', resolve))
    expect(error).toMatchObject({ limit: 'documentBytes', message: expect.stringContaining('lacks edits') })
    await until(() => expect(provider.doc.getText().toString()).toBe('stored'))
  })
})
