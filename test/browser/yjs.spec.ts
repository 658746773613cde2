import type { Locator } from '@playwright/test'
import { expect, type Tab, test, until } from './kit.js'

async function openNotes({ page }: Tab, user: string, options: { persist?: boolean } = {}): Promise<void> {
  await page.addScriptTag({ type: 'module', url: '/test/browser/pages/yjs.ts' })
  await page.evaluate(({ user, options }) => window.openNotes(user, options), { user, options })
}

const editorOf = ({ page }: Tab): Locator => page.locator('.cm-content').last()
const cursorsOf = ({ page }: Tab): Locator => page.locator('.cm-ySelectionInfo')
const textOf = ({ page }: Tab) => page.evaluate(() => window.notes.doc.getText('text').toString())
const storedOf = ({ page }: Tab) => page.evaluate(() => window.notes.stored)
const unsavedOf = ({ page }: Tab) => page.evaluate(() => window.kit.room.unsaved.current)
const errorsOf = ({ page }: Tab) => page.evaluate(() => window.notes.errors)
const databasesOf = ({ page }: Tab) =>
  page.evaluate(async () => (await indexedDB.databases()).flatMap(({ name }) => (name?.includes('yjs') ? name : [])))

async function type(tab: Tab, text: string): Promise<void> {
  await editorOf(tab).press('Control+End')
  await editorOf(tab).pressSequentially(text)
}

/** Resolves when the writes that the page has begun are done. */
async function saved(tab: Tab): Promise<void> {
  const [name = ''] = await databasesOf(tab)
  await tab.page.evaluate(async (name) => {
    const opening = indexedDB.open(name)
    await new Promise((resolve) => opening.addEventListener('success', resolve))
    const counting = opening.result.transaction('updates').objectStore('updates').count()
    await new Promise((resolve) => counting.addEventListener('success', resolve))
    opening.result.close()
  }, name)
}

test('two browsers type in CodeMirror, and 10 MB cost no election and no lock', async ({ meet }) => {
  const meadow = await meet('three browsers')
  const ann = await meadow.open()
  const bob = await meadow.open()
  const tabs = await meadow.openAll(2)
  await meadow.split(tabs)
  await openNotes(ann, 'Ann')
  await type(ann, 'Hello')
  const size = 10_000_000
  await ann.page.evaluate((size) => {
    const film = Uint8Array.from({ length: size }, (_, i) => i % 251)
    window.notes.doc.getMap('files').set('film', film)
  }, size)
  for (const tab of [ann, bob]) expect(await tab.acquire(`of ${tab.peerId}`)).toMatchObject({ ok: true })
  const terms = () => Promise.all(tabs.map(async (tab) => (await tab.metrics()).term))
  const before = await terms()

  await openNotes(bob, 'Bob')
  await until('Bob has the document', async () => (await textOf(bob)) === 'Hello', 90_000)
  const isWhole = await bob.page.evaluate((size) => {
    const film = window.notes.doc.getMap<Uint8Array>('files').get('film')
    return film?.length === size && film.every((byte, i) => byte === i % 251)
  }, size)
  expect(isWhole).toBe(true)
  expect(await terms()).toEqual(before)
  for (const tab of [ann, bob]) await expect.poll(() => tab.lockState(`of ${tab.peerId}`)).toBe('held')

  await type(bob, ', Ann')
  await expect(editorOf(ann)).toContainText('Hello, Ann')
  await expect(cursorsOf(ann)).toHaveText(['Bob'])
  await expect(cursorsOf(bob)).toHaveText(['Ann'])
  expect([await errorsOf(ann), await errorsOf(bob)]).toEqual([[], []])
  await bob.close()
  await expect(cursorsOf(ann)).toHaveText([])
})

test('a document outlives a reload, goes on without its database, and forget() deletes it', async ({ meet }) => {
  const meadow = await meet('one browser')
  const tab = await meadow.open()
  const { page } = tab
  const uncaught: string[] = []
  page.on('pageerror', ({ message }) => uncaught.push(message))
  await openNotes(tab, 'Ann')
  await type(tab, 'kept')
  await saved(tab)
  await tab.reload(meadow.room)
  await openNotes(tab, 'Ann')
  expect(await storedOf(tab)).toBe('kept')

  // A backup also has a document that is not open, and brings it back.
  await page.evaluate(async () => {
    window.notes.provider.destroy()
    const backup = await window.kit.room.export()
    await window.notes.provider.clearData()
    await window.kit.room.import(backup)
  })
  await openNotes(tab, 'Ann')
  expect(await storedOf(tab)).toBe('kept')

  const [database = ''] = await databasesOf(tab)
  await page.evaluate((name) => void indexedDB.deleteDatabase(name), database)
  await expect.poll(() => errorsOf(tab)).toEqual(['StorageError cleared'])
  await type(tab, ' in memory')
  expect(await textOf(tab)).toBe('kept in memory')
  expect(await unsavedOf(tab)).toBe(1)

  // A private room of the same name has a copy of its own.
  await openNotes(tab, 'Ann')
  const secret = await page.evaluate(async (room) => {
    await window.kit.room.leave()
    const secret = await window.kit.comity.createSecret(room)
    await window.kit.join(room, { secret })
    return secret
  }, meadow.room)
  await openNotes(tab, 'Ann')
  expect(await databasesOf(tab)).toHaveLength(2)
  await page.evaluate(async (secret) => {
    const { room, comity } = window.kit
    await room.leave()
    await comity.forget(room.name, { acceptDataLoss: true, secret })
  }, secret)
  expect(await databasesOf(tab)).toEqual([database])
  await page.evaluate((room) => window.kit.comity.forget(room, { acceptDataLoss: true }), meadow.room)
  expect([await databasesOf(tab), uncaught]).toEqual([[], []])
})

test('own edits are unsaved until their flush, and those of another page get none', async ({ meet }) => {
  const meadow = await meet('one browser')
  const [ann, bob] = [await meadow.open(), await meadow.open()]
  const flushesOf = ({ page }: Tab) => page.evaluate(() => window.disk.written.filter((one) => one === 'strict').length)
  for (const tab of [ann, bob]) await openNotes(tab, 'Ann')
  const atFlush = await ann.page.evaluate(async () => {
    window.notes.doc.getText('text').insert(0, 'a')
    window.notes.doc.getMap('files').set('second', 'edit')
    const before = window.kit.room.unsaved.current
    await window.notes.provider.flush()
    return [before, window.disk.written.at(-1), window.kit.room.unsaved.current]
  })
  expect(atFlush).toEqual([1, 'strict', 0])
  await type(ann, 'b')
  await expect.poll(() => flushesOf(ann), 'without a call').toBe(2)
  await ann.page.evaluate(() => {
    window.notes.doc.getText('text').insert(2, 'c')
    window.notes.doc.destroy()
  })
  await expect.poll(() => flushesOf(ann), 'at the end').toBe(3)
  await expect.poll(() => textOf(bob)).toBe('abc')
  expect([await unsavedOf(ann), await unsavedOf(bob)]).toEqual([0, 0])
  await bob.page.evaluate(() => window.notes.provider.flush())
  expect(await flushesOf(bob)).toBe(0)
})

test('edits in pagehide outlive a reload, also if the browser drops their writes', async ({ meet }) => {
  const meadow = await meet('one browser')
  const tab = await meadow.open()
  const leftOf = () => tab.page.evaluate(() => Object.keys(localStorage).filter((key) => key.startsWith('comity-yjs:')))
  async function editAndReload(aborts: number): Promise<void> {
    await tab.page.evaluate((aborts) => {
      const text = window.notes.doc.getText('text')
      for (const type of ['pagehide', 'pagehide', 'visibilitychange'])
        addEventListener(type, () => {
          window.disk.aborts = aborts
          for (const letter of 'abc') text.insert(text.length, letter)
        })
    }, aborts)
    await tab.reload(meadow.room)
  }
  await openNotes(tab, 'Ann')
  for (const [before, aborts] of [0, 9, 0].entries()) {
    await editAndReload(aborts)
    await openNotes(tab, 'Ann')
    expect(await storedOf(tab)).toBe('abc'.repeat(3 * (before + 1)))
  }
  await expect.poll(leftOf, 'once they are in the database').toEqual([])

  await editAndReload(9)
  expect(await leftOf()).toHaveLength(1)
  await tab.page.evaluate(async (name) => {
    await window.kit.room.leave()
    await window.kit.comity.forget(name, { acceptDataLoss: true })
  }, meadow.room)
  expect(await leftOf(), 'after forget()').toEqual([])
})

test('[S26] the edits and the write that a page of 0.17.0 has left in localStorage arrive', async ({ meet }) => {
  const meadow = await meet('one browser')
  const { room } = meadow
  // That release has written these texts in `pagehide`: never change one.
  const left = {
    [`comity-yjs:"${room}":"notes":1942954240`]: 'AQGAwryeBwAEAQR0ZXh0Cmxhc3Qgd29yZHMA',
    [`comity:unsent:${room.length}:${room}:unsent:askable:bef380f6-1c3c-476d-9a47-49a739197ae2`]:
      'pGlkb2N1bWVudHOAZ2hpc3Rvcnn3ZnBlZXJJZHZqYVhwVDJQUHdrUFlBYWRlSnBpM1Z3Z3dhaXRpbmelYmF0GwAAAaL8ANsxYmlkay94VU1rYjd0K2djZW5vbmNldi1pRFBXc0dta3F2bnNkQkFzWFUwVkFldm90ZXOAZndyaXRlc4GmZWd1YXJkZG5vbmVnaXNCbGluZPVja2V5ZG5vdGVocmV2aXNpb24CZXZhbHVlRWRsYXN0ZnZhbHVlc4IAGhYpKrM=',
  }
  const tab = await meadow.open(({ page }) => page.evaluate((left) => void Object.assign(localStorage, left), left))
  await openNotes(tab, 'Ann')
  await expect.poll(async () => [await textOf(tab), await tab.get('note')]).toEqual(['last words', 'last'])
  await expect
    .poll(() => tab.page.evaluate((keys) => keys.filter((key) => key in localStorage), Object.keys(left)))
    .toEqual([])
})

test('after aborted writes the copy stores the whole document again', async ({ meet }) => {
  const meadow = await meet('one browser')
  const tab = await meadow.open()
  const write = (text: string, aborts: number) =>
    tab.page.evaluate(
      async ({ text, aborts }) => {
        window.disk.aborts = aborts
        window.notes.doc.getText('text').insert(0, text)
        await window.notes.provider.flush()
      },
      { text, aborts },
    )
  await openNotes(tab, 'Ann')
  for (const aborts of [1, 2, 1_000]) {
    await write('aborted ', aborts)
    expect(await unsavedOf(tab)).toBe(aborts > 2 ? 1 : 0)
    await write('later ', 0)
    expect(await errorsOf(tab)).toEqual(aborts > 2 ? ['StorageError failed'] : [])
    const text = await textOf(tab)
    await tab.reload(meadow.room)
    await openNotes(tab, 'Ann')
    expect(await storedOf(tab)).toBe(text)
  }
})

test('a copy whose database was closed opens it again, and stores what she has typed meanwhile', async ({ meet }) => {
  const meadow = await meet('one browser')
  const tab = await meadow.open()
  await openNotes(tab, 'Ann')
  for (const hasEvent of [true, false]) {
    await tab.page.evaluate(async (hasEvent) => {
      const { doc, provider } = window.notes
      window.disk.last?.close()
      if (hasEvent) window.disk.last?.dispatchEvent(new Event('close'))
      doc.getText('text').insert(0, 'meanwhile ')
      await provider.flush()
    }, hasEvent)
    expect([await errorsOf(tab), await unsavedOf(tab)]).toEqual([[], 0])
  }
  await type(tab, 'later')
  await saved(tab)
  await tab.reload(meadow.room)
  await openNotes(tab, 'Ann')
  expect(await storedOf(tab)).toBe('meanwhile meanwhile later')
})

test('a copy that the browser has cleared is not stored again', async ({ meet }) => {
  const tab = await (await meet('one browser')).open()
  await openNotes(tab, 'Ann')
  await tab.page.evaluate(() => fetch('/logout').then(() => {}))
  await expect.poll(() => errorsOf(tab)).toEqual([expect.stringMatching(/^StorageError (closed|cleared)$/)])
  await until('the room has failed', async () => (await tab.status()) === 'failed')
  await type(tab, 'in memory')
  expect(await tab.page.evaluate(() => indexedDB.databases())).toEqual([])
})

test('a damaged copy is a StorageError, and clearData() deletes it', async ({ meet }) => {
  const tab = await (await meet('one browser')).open()
  await openNotes(tab, 'Ann')
  const [database = ''] = await databasesOf(tab)
  await tab.page.evaluate(async (name) => {
    window.notes.provider.destroy()
    const opening = indexedDB.open(name)
    await new Promise((resolve) => opening.addEventListener('success', resolve))
    opening.result.transaction('updates', 'readwrite').objectStore('updates').add(Uint8Array.of(9, 9))
    opening.result.close()
  }, database)
  await openNotes(tab, 'Ann')
  expect(await errorsOf(tab)).toEqual(['StorageError failed'])
  await type(tab, 'goes on')
  await tab.page.evaluate(() => window.notes.provider.clearData())
  expect([await textOf(tab), await databasesOf(tab)]).toEqual(['goes on', []])
})

test('a full disk is a StorageError', async ({ meet }) => {
  // Before the first write, since IndexedDB remembers the free space for 30 s.
  const tab = await (await meet('one browser')).open(async ({ page }) => {
    const session = await page.context().newCDPSession(page)
    await session.send('Storage.overrideQuotaForOrigin', { origin: new URL(page.url()).origin, quotaSize: 1_000_000 })
  })
  await openNotes(tab, 'Ann')
  await until(
    'a write fails',
    async () => {
      await tab.page.evaluate(() => {
        const noise = Uint8Array.from({ length: 2_000_000 }, () => Math.random() * 256)
        window.notes.doc.getMap('files').set('noise', noise)
      })
      await saved(tab)
      return (await errorsOf(tab)).length > 0
    },
    60_000,
  )
  expect(await errorsOf(tab)).toEqual(['StorageError quota'])
})

test('nothing is stored with persist: false, or for a room in memory', async ({ meet }) => {
  for (const storage of ['indexeddb', 'memory'] as const) {
    const tab = await (await meet('one browser', { storage })).open()
    await openNotes(tab, 'Ann', { persist: storage === 'memory' })
    await type(tab, 'brief')
    expect(await databasesOf(tab)).toEqual([])
  }
})
