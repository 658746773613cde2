import { expect, it } from 'vitest'
import type { ShownVersion, VariablesEvent, VariablesNotice } from '../../contract/variables.js'
import type { Batch } from '../../replica/batch.js'
import type { Leftover } from './leftovers.js'
import { PageVariables } from './page-variables.js'

const copied: ShownVersion = { dot: 'ann:1', name: 'title', at: 1, value: Uint8Array.of(1) }

/** Tells the page the worker's versions of the title. */
function hearIn(page: PageVariables) {
  return (versions: ShownVersion[] | null, clock: VariablesEvent['clock'] = []): void =>
    page.hear({
      versions: versions ? [['title', versions]] : [],
      prefixes: [],
      clock,
      saved: 0,
      size: { variables: 0, bytes: 0 },
    })
}

/** A visit that shows the copy's title, and whose worker has come with nothing. `seen` is the rest of the copy's clock. */
async function visit(seen: VariablesEvent['clock'] = []) {
  const page = new PageVariables(Date.now, () => 'life')
  page.takeMark('bo')
  page.useCopy([copied], new Map([['ann', 1], ...seen]))
  for (const name of ['title', 'absent']) page.hold(`=${name}`)
  await Promise.resolve()
  expect([page.isLoaded('=title'), page.isLoaded('=absent')]).toEqual([true, false])
  const notices: VariablesNotice[] = []
  const hear = hearIn(page)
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

it('[R4] a return shows no value of its disk that the copy has replaced, so a write meets none', async () => {
  const old = { ...copied, dot: 'bo:1', value: Uint8Array.of(0) }
  const { page, hear, values } = await visit([['bo', 1]])
  hear([old], [['bo', 1]])
  expect(values()).toEqual([1])
  await Promise.resolve(void page.set('title', Uint8Array.of(2)))
  hear([old])
  expect(values()).toEqual([2])
})

it.each([
  ['replaces the value of the copy', false, ['ann:1']],
  ['leaves that value, if the app has had the placeholder', true, []],
])('[R4] a write in the task that opens a variable %s', async (_, hasRead, over) => {
  const page = new PageVariables(Date.now, () => 'life')
  page.useCopy([copied])
  page.hold('=title')
  if (hasRead) page.shownEarly.add('=title')
  page.readCopy('title')
  await Promise.resolve(void page.set('title', Uint8Array.of(2)))
  const left: Batch[] = []
  page.leaveEarly(() => ({ leave: (_id, batches) => left.push(...batches) > 0 }))
  expect(left[0]?.updates[0]?.over).toEqual(over)
})

it.each([Uint8Array.of(2), null])(
  "[R4] a closed tab's write of %o replaces the copy's value when that arrives, and no other",
  async (value) => {
    const page = new PageVariables(Date.now, () => 'life')
    const notices: VariablesNotice[] = []
    const batch = { author: 'boX', number: 1, after: [], updates: [{ name: 'title', at: 5, value, over: ['ann:1'] }] }
    const watch = (found: (leftover: Leftover) => void) => {
      found({ key: 'left', batches: [batch] })
      return () => {}
    }
    page.begin({ post: (one) => notices.push(one), mark: 'bo', leftovers: { watch, leave: () => true, forget() {} } })
    const hers = value ? [{ dot: 'boX:1', name: 'title', at: 5, value }] : []
    hearIn(page)(hers, [['boX', 1]])
    hearIn(page)([...hers, copied, { ...copied, dot: 'cy:1', at: 9 }], Object.entries({ ann: 1, cy: 1 }))
    await Promise.resolve()
    const updates = notices.flatMap((one) => (one.type === 'set' ? one.batch.updates : []))
    expect(updates).toMatchObject([value ? { value, at: 5, over: ['ann:1', 'boX:1'] } : { value, over: ['ann:1'] }])
    expect(notices).toContainEqual({ type: 'unwatch', watch: { type: 'watch', name: 'title' } })
  },
)
