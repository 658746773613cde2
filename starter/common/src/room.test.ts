import { createSecret } from 'comity'
import { openRoom } from 'comity/app'
import { createNetwork } from 'comity/testing'
import { ComityProvider } from 'comity/yjs'
import { expect, onTestFinished, test } from 'vitest'
import { Doc } from 'yjs'
import { name } from './room.ts'

test('an invited page reads the note, and cannot take a microphone that is held', async () => {
  const network = createNetwork()
  onTestFinished(() => network.close())
  const secret = await createSecret(name)

  network.page().install()
  const ada = await openRoom(name, { secret, create: true })
  new ComityProvider(ada, 'note', new Doc()).doc.getText().insert(0, 'Ship it')
  await ada.locks.acquire('microphone')

  network.page().install()
  const ben = await openRoom(name, { secret, create: false })
  const note = new ComityProvider(ben, 'note', new Doc()).doc.getText()
  expect(await ben.locks.acquire('microphone', { ifAvailable: true })).toBeNull()
  await network.settle()
  expect(note.toString()).toBe('Ship it')
}, 60_000)
