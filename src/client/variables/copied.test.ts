import { expect, it } from 'vitest'
import type { ShownVersion, VariablesEvent, VariablesNotice } from '../../contract/variables.js'
import { PageVariables } from './page-variables.js'

const copied: ShownVersion = { dot: 'ann:1', name: 'title', at: 1, value: Uint8Array.of(1) }

/** A first visit that shows the copy's title, and whose worker has come with nothing. */
async function visit() {
  const page = new PageVariables(Date.now, () => 'life')
  page.takeMark('bo')
  page.useCopy([copied])
  for (const name of ['title', 'absent']) page.hold(`=${name}`)
  await Promise.resolve()
  expect([page.isLoaded('=title'), page.isLoaded('=absent')]).toEqual([true, false])
  const notices: VariablesNotice[] = []
  const hear = (versions: ShownVersion[] | null, clock: VariablesEvent['clock'] = []): void =>
    page.hear({
      versions: versions ? [['title', versions]] : [],
      prefixes: [],
      clock,
      saved: 0,
      size: { variables: 0, bytes: 0 },
    })
  page.begin({ post: (notice) => notices.push(notice), mark: 'bo', leftovers: null })
  hear([])
  const sent = (): string[] =>
    notices.flatMap((one) => (one.type === 'set' ? one.batch.updates.map(({ name }) => name) : []))
  return { page, hear, sent, values: () => page.versions('title').map(({ value }) => value[0]) }
}

it('[R4] a copied variable stays until the worker has seen it, and then follows the worker', async () => {
  const { hear, values } = await visit()
  expect(values()).toEqual([1])
  hear(null, [['ann', 2]])
  expect(values()).toEqual([])
})

it('[R4] a write over a copied variable, and each later one, waits until the worker has what it replaces', async () => {
  const { page, hear, sent, values } = await visit()
  for (const name of ['title', 'absent']) await Promise.resolve(void page.set(name, Uint8Array.of(2)))
  hear([])
  expect([sent(), values()]).toEqual([[], [2]])
  hear([copied], [['ann', 1]])
  expect([sent(), values()]).toEqual([['title', 'absent'], [2]])
})

it('[R4] that write goes on in a synced room that lacks the copy', async () => {
  const { page, sent, values } = await visit()
  await Promise.resolve(void page.set('title', Uint8Array.of(2)))
  page.useCopy([])
  page.hear({ isSynced: true })
  expect([sent(), values()]).toEqual([['title'], [2]])
})
