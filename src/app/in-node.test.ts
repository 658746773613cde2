import { expect, it, onTestFinished, vi } from 'vitest'
import { Doc } from 'yjs'
import { serveGuests } from '../guests/index.js'
import { createSecret, forget } from '../index.js'
import { hasUnsentWork } from '../mailbox/index.js'
import { replicate } from '../reducer/index.js'
import { createNetwork } from '../testing/index.js'
import { ComityProvider } from '../yjs/index.js'
import { openRoom } from './index.js'

// Node warns at the first read of its `localStorage`, and all test pages would share its `sessionStorage`.
it("a visit in Node reads neither of the process's web storages", async () => {
  const reads = (['localStorage', 'sessionStorage'] as const).map((name) =>
    vi.spyOn(globalThis, name, 'get').mockImplementation(() => expect.fail(name)),
  )
  const network = createNetwork()
  onTestFinished(async () => {
    await network.close()
    for (const read of reads) read.mockRestore()
  })
  const secret = await createSecret('notes')

  network.page().install()
  const room = await openRoom('notes', { secret, create: true })
  await room.variable('title').set('Plan')
  await replicate(room, 'sum', { initial: 0, reduce: (sum: number, added: number) => sum + added }).dispatch(1)
  new ComityProvider(room, 'note', new Doc()).doc.getText().insert(0, 'Ship it')
  const ticket = await serveGuests(room).invite({ user: 'ben' })
  await network.page().visit(ticket)
  await network.settle()
  await room.leave()
  await hasUnsentWork('notes', { secret })
  await forget('notes', { secret, acceptDataLoss: true })

  for (const read of reads) expect(read).not.toHaveBeenCalled()
})
