/** With SQLite, Chromium has a file for each database, so one can be lost alone. */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isDue } from '../released/builds.js'
import { expect, onlyInAll, openTab, type Tab, unless } from './kit.js'
import { type Profile, test } from './profiles.js'
import { loadBuild } from './released.js'

const sqlite = '--enable-features=IdbSqliteBackingStore'
/** The size of a page in Chromium's SQLite files, bytes. The first page has the list of tables. */
const pageBytes = 4_096
/** The text that each database but the registry holds. */
const saved = 'Monday'

const damages = {
  'is missing': (path, _bytes) => rmSync(path),
  'is emptied by the browser': (path, bytes) => writeFileSync(path, bytes.fill(7, pageBytes)),
  'does not open': (path, bytes) => writeFileSync(path, bytes.fill(7)),
} satisfies Record<string, (path: string, bytes: Buffer) => void>

/** For each database: the name of a store that only it has, the words for it, and what is lost with it. */
const databases = {
  log: ['journal', "a room's log", { key: undefined }],
  variables: ['versions', "a room's variables", { variable: undefined }],
  registry: ['identities', 'list of rooms', {}],
  document: ['updates', 'the Yjs document "notes"', { text: '' }],
} as const

function fileWith(profile: Profile, text: string): string {
  const entries = readdirSync(join(profile.path, 'Default/IndexedDB'), { recursive: true, withFileTypes: true })
  const paths = entries.filter((entry) => entry.isFile()).map(({ parentPath, name }) => join(parentPath, name))
  const found = paths.filter((path) => readFileSync(path).includes(Buffer.from(text, 'utf16le')))
  expect(found).toHaveLength(1)
  return String(found[0])
}

/** Opens the room and its document. `errors` are the messages of the room's `error` events. */
async function visit(profile: Pick<Profile, 'open'>, release?: '0.10.0') {
  const tab = await profile.open()
  if (release) await loadBuild(tab, release)
  await tab.page.addScriptTag({ type: 'module', url: new URL('yjs.ts', tab.page.url()).href })
  const errors = await tab.page.evaluateHandle(async () => {
    const heard: string[] = []
    const joined = await window.kit.join('minutes', {})
    if (!joined.ok) throw new Error(joined.message)
    window.kit.room.addEventListener('error', ({ detail }) => heard.push(detail.message))
    await window.openNotes('Ann')
    return heard
  })
  return { tab, errors: () => errors.jsonValue() }
}

const write = ({ page }: Pick<Tab, 'page'>) =>
  page.evaluate(async (text) => {
    const { room } = window.kit
    if (!window.notes.stored) window.notes.doc.getText('text').insert(0, text)
    await room.variable('title').set(text)
    await room.locks.request('title', () => room.store.set('title', text))
  }, saved)

const read = ({ page }: Pick<Tab, 'page'>) =>
  page.evaluate(async () => {
    const { room } = window.kit
    const title = room.variable('title')
    await title.loaded
    const key = (await room.store.get('title'))?.value
    return { key, variable: title.current, text: window.notes.stored, isLost: room.settings.storageLostAt !== null }
  })

/** Each database meets one kind of damage, and each kind one database or more. */
const cases = [
  ['registry', 'is missing'],
  ['log', 'is emptied by the browser'],
  ['variables', 'does not open'],
  ['document', 'does not open'],
] as const

for (const [database, how] of cases) {
  const [store, words, lost] = databases[database]
  const title = `the room opens with the rest, and tells the cause, if the file of the ${database} ${how}`
  test(title, unless(database === 'registry'), async ({ profile }) => {
    const ann = profile(sqlite)
    await write((await visit(ann)).tab)
    await ann.quit()
    const path = fileWith(ann, store)
    damages[how](path, readFileSync(path))

    const { tab, errors } = await visit(ann)

    const whole = { key: saved, variable: saved, text: saved }
    expect(await read(tab)).toMatchObject({ ...whole, ...lost })
    if (database === 'document') {
      await expect.poll(() => tab.page.evaluate(() => window.notes.errors.join())).toMatch(/^StorageError/)
      return
    }
    await expect.poll(errors).toEqual([expect.stringContaining(words)])
    await write(tab)
    await tab.close()
    const later = await visit(ann)
    expect([await read(later.tab), await later.errors()]).toEqual([{ ...whole, isLost: true }, []])
  })
}

test('a variable with unreadable records does not wait, and names the cause', async ({ profile }) => {
  const ann = profile(sqlite)
  await write((await visit(ann)).tab)
  await ann.quit()
  const path = fileWith(ann, 'versions')
  const bytes = readFileSync(path)
  const start = Math.floor(bytes.indexOf(saved) / pageBytes) * pageBytes
  writeFileSync(path, bytes.fill(7, start, start + pageBytes))

  const { page } = await ann.open()
  const loading = page.evaluate(async () => (await window.kit.comity.join('minutes')).variable('title').loaded)
  await expect(loading).rejects.toThrow("the room's variables cannot be reached")
})

test("the manual's logout deletes a private room, and neither that nor clearData() counts as a loss", async ({
  page,
}) => {
  const warnings: string[] = []
  page.on('console', (message) => message.type() === 'warning' && warnings.push(message.text()))
  await page.goto('/test/browser/pages/room.html')
  await page.addScriptTag({ type: 'module', url: '/test/browser/pages/yjs.ts' })
  const secret = await page.evaluate(() => window.kit.comity.createSecret('minutes'))
  const open = async () => {
    await page.evaluate((secret) => window.kit.join('minutes', { secret }), secret)
    await page.evaluate(() => window.openNotes('Ann'))
  }
  await open()
  await page.evaluate(() => window.notes.provider.clearData().then(() => window.openNotes('Ann')))
  await write({ page })
  const withoutSecret = page.evaluate(() => window.kit.comity.forget('minutes', { acceptDataLoss: true }))
  await expect(withoutSecret).rejects.toThrow('TypeError: options.secret')

  await page.evaluate(async (secret) => {
    const { room, comity } = window.kit
    await room.leave()
    await comity.forget(room.name, { secret, acceptDataLoss: true })
  }, secret)

  await open()
  expect(await read({ page })).toEqual({ text: '', isLost: false })
  expect(warnings).toEqual([])
})

/** Joins with that build, and sets these variables. Resolves with all variables of the room. */
async function setVariables(tab: Tab, build: '0.8.0' | '0.9.0' | 'present', values: Record<string, string> = {}) {
  await loadBuild(tab, build)
  return tab.page.evaluate(async (values) => {
    const room = await window.kit.comity.join('minutes', { linger: 0 })
    const all = room.variables('')
    await all.loaded
    for (const [name, value] of Object.entries(values)) await all.get(name).set(value)
    const found = Object.fromEntries(all.current)
    await room.leave()
    return found
  }, values)
}

/** Deletes the databases whose names end so, as an app's own code does. */
const deleteDatabases = ({ page }: Tab, end: string) =>
  page.evaluate(async (end) => {
    for (const { name } of await indexedDB.databases())
      if (name?.endsWith(end)) await new Promise((resolve) => (indexedDB.deleteDatabase(name).onsuccess = resolve))
  }, end)

test('a logout that deletes all of IndexedDB is no loss, and no database has a key in localStorage', async ({
  context,
}) => {
  const browser = { open: () => openTab(context) }
  let tab = await browser.open()
  const first = isDue('0.8.0') ? '0.8.0' : 'present'
  await setVariables(tab, first, { title: saved })
  for (const last of [first, 'present']) {
    await tab.page.reload()
    await deleteDatabases(tab, '')
    const next = await visit(browser)
    tab = next.tab
    await write(tab)
    expect([(await read(tab)).isLost, await next.errors()], `after ${last}`).toEqual([false, []])
  }
  await tab.page.reload()
  await setVariables(tab, 'present', { title: 'Friday' })
  expect(await tab.page.evaluate(() => Object.keys(localStorage).sort())).toEqual([
    'comity:documents',
    expect.stringContaining('comity:ended:'),
  ])
})

test('a deleted Yjs document is a loss, unless a logout has also cleared localStorage', async ({ context }) => {
  const browser = { open: () => openTab(context) }
  let { tab } = await visit(browser)
  for (const isLogout of [true, false]) {
    await write(tab)
    await tab.page.reload()
    if (isLogout) await tab.page.evaluate(() => localStorage.clear())
    await deleteDatabases(tab, '"notes"')
    const next = await visit(browser)
    tab = next.tab
    await write(tab)
    await expect.poll(next.errors).toEqual(isLogout ? [] : [expect.stringContaining('the Yjs document "notes"')])
    expect((await read(tab)).isLost).toBe(!isLogout)
  }
})

for (const isLogout of [true, false])
  test(
    `a deleted Yjs document of 0.10.0 is ${isLogout ? 'no loss after a logout' : 'a loss'}`,
    onlyInAll,
    async ({ context }) => {
      const browser = { open: () => openTab(context) }
      const { tab } = await visit(browser, '0.10.0')
      await write(tab)
      await tab.page.reload()
      expect(await tab.page.evaluate(() => Object.keys(localStorage))).toContain('comity:documents')
      if (isLogout) await tab.page.evaluate(() => localStorage.clear())
      await deleteDatabases(tab, '"notes"')
      const next = await visit(browser)
      await write(next.tab)
      await expect.poll(next.errors).toEqual(isLogout ? [] : [expect.stringContaining('the Yjs document "notes"')])
      expect((await read(next.tab)).isLost).toBe(!isLogout)
    },
  )

for (const release of ['0.8.0', '0.9.0'] as const)
  test(`the loss of variables that ${release} has stored is told`, onlyInAll, async ({ context }) => {
    const tab = await openTab(context)
    await setVariables(tab, release, { title: saved })
    await deleteDatabases(tab, ':variables')
    const next = await visit({ open: () => openTab(context) })
    await read(next.tab)
    await expect.poll(next.errors).toEqual([expect.stringContaining("a room's variables")])
  })

test(
  'the spare database of 0.8.0 opens, and its variables stay when the first file opens again',
  onlyInAll,
  async ({ profile }) => {
    const ann = profile(sqlite)
    await setVariables(await ann.open(), '0.8.0', { title: saved, place: 'hall' })
    await ann.quit()
    const path = fileWith(ann, 'versions')
    const bytes = readFileSync(path)
    writeFileSync(path, Buffer.alloc(bytes.length, 7))
    const locked = await ann.open()
    await setVariables(locked, '0.8.0', { title: 'Tuesday' })
    expect(await setVariables(locked, 'present', { time: 'noon' })).toEqual({ title: 'Tuesday', time: 'noon' })
    await ann.quit()
    writeFileSync(path, bytes)

    const tab = await ann.open()

    expect(await setVariables(tab, 'present')).toEqual({ title: 'Tuesday', time: 'noon', place: 'hall' })
    await tab.page.evaluate(async () => (await window.kit.comity.join('minutes')).variable('time').delete())
    expect(await setVariables(tab, 'present')).toEqual({ title: 'Tuesday', place: 'hall' })
    await tab.page.evaluate(() => window.kit.comity.forget('minutes', { acceptDataLoss: true }))
    expect(await setVariables(tab, 'present')).toEqual({})
  },
)
