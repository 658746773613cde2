import { describe, expect, it, vi } from 'vitest'
import { everyNth, isThorough } from '../thorough.js'
import { Editor, type Keeper, keptRoom, newcomer, peerOf, textWhenSynced } from './editors.js'
import { metricsOf, type Story } from './story.js'

/** The bytes of each half of Ann's document. They outweigh all other traffic of a story. */
const half = 400_000
const tooLarge = { name: 'LimitExceededError', limit: 'documentBytes' }

/** The keeper has the first half of Ann's text, and no space for the second. */
async function nearlyFull(seed: string, bytes = half) {
  const { story, keeper, tabs } = await keptRoom(seed, 1)
  keeper.limits.documentBytes = bytes * 1.5
  const ann = new Editor(tabs[0])
  ann.text.insert(0, 'a'.repeat(bytes))
  await story.settle(ann.provider.flush(), 60_000)
  const overfill = (): Promise<void> => {
    ann.text.insert(bytes, 'b'.repeat(bytes))
    return expect(story.settle(ann.provider.flush(), 60_000)).rejects.toMatchObject(tooLarge)
  }
  return { story, keeper, ann, overfill }
}

async function restart(story: Story, keeper: Keeper): Promise<void> {
  keeper.tab.crash()
  keeper.restart()
  await story.pass(5_000)
}

/** What a new browser shows in the moment of its first `synced`. It closes the document afterwards. */
async function read(story: Story, options: ConstructorParameters<typeof Editor>[1] = {}) {
  const { provider, text, errors } = new Editor(await newcomer(story), options)
  const shown = await story.settle(
    new Promise((resolve) => provider.once('synced', () => resolve({ length: text.length, errors: [...errors] }))),
    3_000,
  )
  provider.destroy()
  return shown
}

describe('a full keeper', () => {
  it('tells readers of the edits that it lacks, also after a crash, until it has them', async () => {
    const { story, keeper, ann, overfill } = await nearlyFull('lacks')
    await overfill()
    ann.provider.disconnect()
    await restart(story, keeper)
    expect(await read(story)).toMatchObject({ length: half, errors: [tooLarge] })
    keeper.limits.documentBytes *= 2
    const ben = new Editor(await newcomer(story))
    ben.text.insert(0, '!')
    await story.settle(ben.provider.flush())
    expect(await read(story)).toMatchObject({ length: half + 1, errors: [tooLarge] })
    ann.provider.connect()
    await story.settle(ann.provider.flush())
    expect(ann.errors).toHaveLength(1)
    for (const { provider } of [ann, ben]) provider.disconnect()
    await restart(story, keeper)
    expect(await read(story)).toEqual({ length: 2 * half + 1, errors: [] })
  })

  it.each(isThorough ? [0, 100, 1_000, 3_000, 4_500, 5_000, 9_500, 10_000, 12_000, 30_000] : [5_000])(
    'gives its half to a newcomer that comes %i ms after the refusal, if the author goes meanwhile',
    async (after) => {
      const { story, ann, overfill } = await nearlyFull(`serves ${after}`)
      await overfill()
      await story.pass(after)
      const tab = await newcomer(story)
      story.sim.ether.narrow(tab.browser.id, 2_000)
      const cy = new Editor(tab)
      await story.pass(500)
      ann.tab.close()
      await story.until(() => cy.provider.synced, 30_000)
      expect(cy.text.length).toBeGreaterThanOrEqual(half)
      expect(cy.errors[0]).toMatchObject(tooLarge)
    },
  )

  it.runIf(isThorough).each([0, 20, 50, 100, 200, 400, 800, 1_600, 3_200])(
    'does not restart a download that began %i ms before the refusal',
    async (before) => {
      const { story, keeper, ann } = await nearlyFull(`loading ${before}`)
      const tab = await newcomer(story)
      ann.provider.disconnect()
      ann.text.insert(half, 'b'.repeat(half))
      story.sim.ether.narrow(tab.browser.id, 1_000)
      const cy = new Editor(tab)
      await story.pass(before)
      ann.provider.connect()
      await story.pass(40_000)
      expect(cy.text.length).toBe(2 * half)
      expect(cy.errors).toMatchObject([tooLarge])
      expect(keeper.disk.textOf('notes')).toHaveLength(half)
      expect(metricsOf(tab).bytesReceived).toBeLessThan(2.5 * half)
    },
  )

  it('gives a stored document to a page while too many others are open', async () => {
    const { story, keeper, ann } = await nearlyFull('open', 1_000)
    ann.provider.disconnect()
    await story.pass(500)
    keeper.limits.documents = 1
    await textWhenSynced(story, new Editor(ann.tab, { name: 'other' }))
    expect(await read(story)).toMatchObject({ length: 1_000, errors: [{ limit: 'documents' }] })
    keeper.limits.documents = 2
    await restart(story, keeper)
    expect(await read(story)).toEqual({ length: 1_000, errors: [] })
  })
})

it.runIf(isThorough)('tells of an edit that no message can hold', async () => {
  const { story, keeper, ann } = await nearlyFull('huge', 1_000)
  ann.doc.getMap('files').set('film', new Uint8Array(33 * 2 ** 20))
  await story.pass(3_000)
  ann.provider.disconnect()
  await restart(story, keeper)
  expect(await read(story)).toMatchObject({ length: 1_000, errors: [tooLarge] })
})

it.each(everyNth(['documents', 'documentBytes', 'bytes'], 3, 2))(
  'a document that the limit %s kept out is not new',
  async (limit) => {
    const { story, keeper, ann } = await nearlyFull(limit, 1_000)
    if (limit === 'documents') keeper.limits.documents = 1
    if (limit === 'bytes') keeper.reachedLimit = { limit, value: 1 }
    const second = new Editor(ann.tab, { name: 'second' })
    second.text.insert(0, 'x'.repeat(limit === 'documentBytes' ? 1_000 : 1))
    await expect(story.settle(second.provider.flush())).rejects.toMatchObject({ limit })
    for (const { provider } of [ann, second]) provider.disconnect()
    await story.until(() => keeper.documents.openCount === 0 && keeper.disk.gaps.size > 0)
    await restart(story, keeper)
    expect(await read(story, { name: 'second' })).toMatchObject({ length: 0, errors: [{ limit }] })
  },
)

it.runIf(isThorough)(
  'tells of a deletion that a full disk did not take, and records that once the disk has space',
  async () => {
    const { story, keeper, ann } = await nearlyFull('deletion', 1_000)
    const stale = { length: 1_000, errors: [{ reason: 'quota' }] }
    keeper.disk.isFull = true
    ann.text.delete(10, 10)
    await expect(story.settle(ann.provider.flush())).rejects.toMatchObject({ reason: 'quota' })
    ann.provider.disconnect()
    expect(await read(story)).toMatchObject(stale)
    keeper.disk.isFull = false
    await story.pass(10_000)
    await restart(story, keeper)
    expect(await read(story)).toMatchObject(stale)
    ann.provider.connect()
    await story.settle(ann.provider.flush())
    expect(await read(story)).toEqual({ length: 990, errors: [] })
  },
)

// When Ann closes the document, the keeper looks at it again. That must not answer Ben's flush before his edit is on record.
it.each(everyNth([0, 2, 4], 3))(
  'tells of an edit that another page made %i ms after the refused author had gone',
  async (ms) => {
    const { story, keeper, ann, overfill } = await nearlyFull('later', 1_000)
    const ben = new Editor(await newcomer(story))
    await overfill()
    await story.until(() => ben.errors.length > 0 && ben.provider.synced)
    ann.provider.disconnect()
    await story.pass(ms)
    ben.text.insert(0, '!')
    await expect(story.settle(ben.provider.flush())).rejects.toMatchObject(tooLarge)
    ben.provider.disconnect()
    keeper.limits.documentBytes *= 2
    await restart(story, keeper)
    ann.provider.connect()
    await story.settle(ann.provider.flush())
    expect(await read(story)).toMatchObject({ length: 2_000, errors: [tooLarge] })
  },
)

it.runIf(isThorough)('does not fetch an unchanged document again, until another one makes space for it', async () => {
  const { story, keeper, ann, overfill } = await nearlyFull('again')
  keeper.limits.documentBytes = 2.5 * half
  const other = new Editor(ann.tab, { name: 'other' })
  other.text.insert(0, 'x'.repeat(half))
  await story.settle(other.provider.flush())
  await overfill()
  await story.pass(15_000)
  const before = metricsOf(keeper.tab).bytesReceived
  await story.pass(60_000)
  await expect(story.settle(ann.provider.flush())).rejects.toMatchObject(tooLarge)
  expect(metricsOf(keeper.tab).bytesReceived - before).toBeLessThan(half)
  other.text.delete(0, half)
  other.provider.destroy()
  await story.pass(15_000)
  expect(keeper.disk.textOf('notes')).toHaveLength(2 * half)
})

it('an export warns of the missing edits, and its import gives them up', async () => {
  const { story, ann, overfill } = await nearlyFull('given up', 1_000)
  await overfill()
  ann.provider.disconnect()
  const tab = await newcomer(story)
  const warn = vi.spyOn(peerOf(tab), 'warn').mockImplementation(() => {})
  const backup = await story.settle(tab.page.room.export())
  expect(warn.mock.calls).toEqual([[expect.stringContaining('"notes"')]])
  await story.settle(tab.page.room.import(backup))
  expect(await read(story)).toEqual({ length: 1_000, errors: [] })
})

it.runIf(isThorough)(
  'a newcomer gets a document that no message holds in two parts, each once',
  { timeout: 120_000 },
  async () => {
    const bytes = 17 * 2 ** 20
    const { story, overfill } = await nearlyFull('two parts', bytes)
    await overfill()
    const cy = new Editor(await newcomer(story))
    await story.pass(40_000)
    expect(cy.text.length).toBe(2 * bytes)
    expect(cy.provider.synced).toBe(true)
    expect(metricsOf(cy.tab).bytesReceived).toBeLessThan(2.1 * bytes)
  },
)
