import { expect, it } from 'vitest'
import { Doc } from 'yjs'
import type { Room } from '../../index.js'
import { mailbox } from '../../mailbox/index.js'
import { ComityProvider } from '../../yjs/index.js'
import { planVisits } from '../test-window.js'
import { copyRoom } from './copy-room.js'

/** Ann's browser has stored an old "plan", and has the later one and the "notes" only in its copy of the box. */
async function planCopy() {
  const visits = await planVisits()
  const { visit, load, done, secret, network, doubles } = visits
  doubles.keepsDocuments = true
  async function write(room: Room, name: string, text: string): Promise<string> {
    const provider = new ComityProvider(room, name, new Doc())
    await done(new Promise((resolve) => provider.once('synced', resolve)))
    const field = provider.doc.getText()
    field.insert(field.length, text)
    const result = field.toString()
    provider.destroy()
    return result
  }
  await visit('ann', ({ room }) => write(room, 'plan', 'Porto'))
  await visit('ben', async ({ room }) => [await write(room, 'plan', ' in May'), await write(room, 'notes', 'Boots')])
  await visit('ann', ({ set }) => set('day', 'Monday'))
  const { page, setOnline } = load('ann')
  const options = {
    defaults: '2027-02',
    secret,
    signaling: '/signal',
    mailbox: mailbox('/signal'),
    create: false,
  } as const
  const known = { secret, title: '', isOwn: false, openedAt: 0 }
  const waits: unknown[] = []
  const copy = () => copyRoom(page, 'trip', known, options as never, { onwait: (why) => waits.push(why) })
  async function textsOf(secret: string): Promise<string[]> {
    const room = await done(network.page('cat').join('trip', { ...options, secret }))
    return [await write(room, 'plan', ''), await write(room, 'notes', '')]
  }
  return { ...visits, copy, waits, textsOf, setOnline }
}

it('a copy has the documents that the browser has only in its copy of the box, and says why it waits', async () => {
  const { network, copy, waits, textsOf, setOnline, done } = await planCopy()
  network.goOffline('ann')
  setOnline(false)
  const copying = copy()
  for (let i = 0; i < 20; i++) await network.advance(500)
  expect.soft(waits.at(-1)).toBe('offline')
  network.stopServer()
  network.goOnline('ann')
  setOnline(true)
  await network.advance(10_000)
  expect.soft(waits.at(-1)).toBe('noServer')
  network.startServer()
  expect(await textsOf(await done(copying))).toEqual(['Porto in May', 'Boots'])
})
