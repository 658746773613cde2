import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join as joinPath } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { Doc } from 'yjs'
import { freePort } from '../../scripts/port.js'
import { everyNth } from '../../test/thorough.js'
import { join } from '../node/index.js'
import { createSignalingServer } from '../signaling/index.js'
import { ComityProvider } from '../yjs/index.js'
import { mailbox, observeSaving } from './index.js'
import { TestStorage } from './test-trip.js'

const until = (check: () => unknown) => vi.waitFor(check, { timeout: 30_000, interval: 10 })

it.each(everyNth(['without', 'with'], 2, 1))(
  '[X8] work is saved once a keeper has it, %s a mailbox, and not while the keeper is down',
  { timeout: 60_000 },
  async (how) => {
    const directory = mkdtempSync(joinPath(tmpdir(), 'comity-saving-'))
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
    const port = await freePort()
    const serve = () => createSignalingServer({ port, host: '127.0.0.1', keep: { directory, log: () => {} } })
    let server = await serve()
    onTestFinished(() =>
      server
        .close()
        .then(() => rmSync(directory, { recursive: true }))
        .finally(() => warn.mockRestore()),
    )
    // The keeper takes the place of the box, so nothing may be saved there.
    const storage = new TestStorage()
    storage.before = (call) => call === 'put' && Promise.reject(new Error('down'))
    async function enter() {
      const more = how === 'with' && ({ partition: 'reopen', mailbox: mailbox(storage) } as const)
      const room = await join('trip', {
        create: true,
        defaults: '2027-02',
        signaling: server.url,
        webrtc: false,
        ...more,
      })
      const provider = new ComityProvider(room, 'notes', new Doc())
      await until(() => expect(provider.synced).toBe(true))
      return { room, note: provider.doc.getText(), day: room.variable('day'), saving: observeSaving(room) }
    }

    const ann = await enter()
    await until(() => expect(ann.saving.current).toEqual({ state: 'saved' }))
    for (const write of [
      () => ann.room.store.set('city', 'Porto'),
      () => ann.day.set('Monday'),
      () => ann.note.insert(0, 'Boots'),
    ]) {
      void write()
      expect(ann.saving.current.state).toBe('saving')
      await until(() => expect(ann.saving.current).toEqual({ state: 'saved' }))
    }
    await server.close()
    await ann.day.set('Tuesday')
    await until(() => expect(ann.saving.current).toMatchObject({ state: 'saving', error: expect.any(Error) }))
    server = await serve()
    await until(() => expect(ann.saving.current).toEqual({ state: 'saved' }))
    await ann.room.leave()

    const ben = await enter()
    await ben.day.synced
    expect([(await ben.room.store.get('city'))?.value, ben.day.current, `${ben.note}`]).toEqual([
      'Porto',
      'Tuesday',
      'Boots',
    ])
    await ben.room.leave()
  },
)
