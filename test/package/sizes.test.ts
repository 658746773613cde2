import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { root } from '../../scripts/tree.js'
import { builtModule, chunksOf, weigh } from './app-chunks.js'
import { budgets, gzippedBytes } from './budgets.js'
import { firstLockBytes, loaded } from './first-lock.js'

it('the download until the first lock is within its budget', async () => {
  const bytes = await firstLockBytes()
  for (const where of ['among tabs', 'with signaling'] as const) {
    console.log(`until the first lock ${where}: ${bytes[where]} of ${budgets.firstLock[where]} bytes gzipped`)
    expect.soft(bytes[where], where).toBeLessThanOrEqual(budgets.firstLock[where])
  }
})

it("the worker's second script is within its budget", () => {
  const bytes = gzippedBytes([readFileSync(join(root, 'dist/bridge/late-worker-source.js'))])
  console.log(`the worker's second script: ${bytes} of ${budgets.secondScript} bytes gzipped`)
  expect(bytes).toBeLessThanOrEqual(budgets.secondScript)
})

/** Such an app downloads these only with a transport, `admission`, `ifSaved`, `versions`, Yjs documents, or in an old browser. */
const neverLoaded = [
  'client/page/network/meeting.js',
  'client/page/network/server-admission.js',
  'client/page/unsent-work.js',
  'shared/join-updates.js',
  'mailbox/copies/fflate.js',
  'app/versions/earlier-versions.js',
]

async function storeAppBytes(): Promise<number> {
  const app = `
import { join } from ${builtModule('index.js')}
import { mailbox } from ${builtModule('mailbox/index.js')}
const secret = location.hash.slice(1)
const room = await join('room', { secret, signaling: '/signal', mailbox: mailbox('/signal') })
await room.store.set('key', 'value')
`
  return weigh(loaded(await chunksOf(app), neverLoaded))
}

it('a store app with a secret, signaling and a mailbox is within its budget', async () => {
  const bytes = await storeAppBytes()
  console.log(`a store app with a mailbox: ${bytes} of ${budgets.storeApp} bytes gzipped`)
  expect(bytes).toBeLessThanOrEqual(budgets.storeApp)
})

it('an app on `openRoom` is below 350 KB, and what `comity/app` adds is within its budget', async () => {
  const app = `
import { openRoom } from ${builtModule('app/index.js')}
const room = await openRoom('room', { askName: true })
await room.store.set('key', 'value')
`
  const total = weigh(loaded(await chunksOf(app), neverLoaded))
  console.log(`an app on openRoom: ${total} of ${budgets.openRoom} bytes gzipped`)
  expect.soft(total).toBeLessThan(budgets.openRoom)
  const bytes = total - (await storeAppBytes())
  console.log(`comity/app: ${bytes} of ${budgets.app} bytes gzipped`)
  expect(bytes).toBeLessThanOrEqual(budgets.app)
})

it('what `comity/forms` adds to an app on `openRoom` is within its budget', async () => {
  const bytesWith = async (line: string): Promise<number> => {
    const app = `
import { openRoom } from ${builtModule('app/index.js')}
import { bind } from ${builtModule('forms/index.js')}
const room = await openRoom('room', { askName: true })
${line}
`
    return weigh(loaded(await chunksOf(app), neverLoaded))
  }
  const bytes = (await bytesWith("bind(document.body, room, 'form/')")) - (await bytesWith(''))
  console.log(`comity/forms: ${bytes} of ${budgets.forms} bytes gzipped`)
  expect(bytes).toBeLessThanOrEqual(budgets.forms)
})
