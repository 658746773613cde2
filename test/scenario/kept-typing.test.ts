/** A keeper writes keystrokes together, and pages send fewer hashes while a person types. Neither may lose or delay text. */
import { describe, expect, it, vi } from 'vitest'
import { everyNth, isThorough } from '../thorough.js'
import { Editor, Keeper, peerOf } from './editors.js'
import { night, Office } from './office.js'
import { Story } from './story.js'

/** The time between two keys, ms. A key has passed two simulated links by then. */
const keyEvery = 200
/** The keys before a fault: each instant of a tick and of the next write. */
const instants = isThorough ? Array.from({ length: 22 }, (_, n) => n + 1) : [12]

/** Types so many keys, and checks after each that the readers have it. */
async function type(story: Story, author: Editor, keys: number, ...readers: { toString(): string }[]): Promise<string> {
  for (let key = 0; key < keys; key++) {
    author.text.insert(author.text.length, `${key} `)
    if (key % 4 === 3) author.text.delete(0, 1)
    await story.pass(keyEvery)
    for (const reader of readers) expect(reader.toString()).toBe(author.text.toString())
  }
  return author.text.toString()
}

async function meeting(seed: string) {
  const story = new Office(seed)
  const keeper = new Keeper(story, story.keeper)
  const tabs = await story.gather(2)
  const [ann, bob] = tabs.map((tab) => new Editor(tab)) as [Editor, Editor]
  ann.text.insert(0, 'agenda '.repeat(100))
  await story.settle(ann.provider.flush())
  await story.pass(3_000)
  return { story, keeper, ann, bob, stored: () => keeper.disk.textOf('notes') }
}

type Meeting = Awaited<ReturnType<typeof meeting>>

/** Each resolves when the disk has to have all text. */
const endings: Record<string, (meeting: Meeting) => Promise<unknown>> = {
  'flush()': ({ story, ann }) => story.settle(ann.provider.flush(), 500),
  'a goodbye': ({ story, ann }) => story.settle(ann.tab.page.room.leave(), 1_000),
  'a closed tab': ({ story, ann }) => {
    ann.tab.close()
    return story.pass(keyEvery)
  },
  'two closed tabs': async ({ story, ann, bob }) => {
    for (const { tab } of [bob, ann]) {
      tab.close()
      await story.pass(keyEvery)
    }
  },
  'a crash of both pages in a pause': async ({ story, ann, bob }) => {
    await story.pass(2 * keyEvery)
    for (const { tab } of [ann, bob]) tab.crash()
    return story.pass(3_000 - 3 * keyEvery)
  },
  'a stop of the keeper': async ({ story, keeper }) => {
    keeper.documents.endPace()
    await story.pass(keyEvery / 2)
    await story.settle(keeper.documents.close(), keyEvery)
  },
  'a crash of the keeper and the author': ({ story, keeper, ann }) => {
    for (const { tab } of [ann, keeper]) tab.crash()
    keeper.restart()
    return story.pass(15_000)
  },
}

describe('while a person types', () => {
  it.each(everyNth(Object.entries(endings), 2))(
    'the disk has each key after %s',
    { timeout: 120_000 },
    async (name, end) => {
      for (const keys of instants) {
        const room = await meeting(`${name} ${keys}`)
        const text = await type(room.story, room.ann, keys, room.bob.text)
        await end(room)
        expect(room.stored(), `after ${keys} keys`).toBe(text)
      }
    },
  )

  it.runIf(isThorough)('the copy for guests, and a page behind the keeper, have each key before the next', async () => {
    const { story, keeper, ann } = await meeting('behind')
    const browser = story.sim.createBrowser()
    for (const { id } of story.sim.browsers.slice(1, -1)) story.sim.ether.estrange(id, browser.id)
    const eve = new Editor(story.sim.openTab(browser))
    const held = await story.settle(keeper.documents.hold('notes'))
    await story.until(() => eve.provider.synced)
    await type(story, ann, 22, eve.text)
    keeper.documents.endPace()
    await type(story, ann, 40, eve.text, held?.doc.getText('text') ?? '')
  })
})

it.runIf(isThorough)('writes 20 s of typing in ten commits, each key within 3 s, and in few messages', async () => {
  const { story, keeper, ann, stored } = await meeting('commits')
  const writes = [vi.spyOn(keeper.disk, 'append'), vi.spyOn(keeper.disk, 'replace')]
  const heard = vi.spyOn(peerOf(keeper.tab).connection.channels, 'hear')
  const texts = [stored()]
  for (let key = 0; key < 100; key++) {
    texts.push(await type(story, ann, 1))
    expect(texts.slice(-3_000 / keyEvery)).toContain(stored())
  }
  expect(writes.reduce((sum, { mock }) => sum + mock.calls.length, 0)).toBeLessThanOrEqual(10)
  // Each message in either direction is heard once. Without a pace there are more than 100.
  expect(heard.mock.calls.length).toBeLessThan(60)
})

it.runIf(isThorough).each(['has gone', 'sleeps', 'is a tab of the same browser'])(
  'holds no key back if the other page %s',
  async (other) => {
    const { story, keeper, ann, bob } = await meeting(other)
    const held = await story.settle(keeper.documents.hold('notes'))
    if (other === 'sleeps') bob.tab.freeze(night)
    else bob.tab.close()
    if (other === 'is a tab of the same browser') {
      const { provider } = new Editor(story.sim.openTab(ann.tab.browser))
      await story.until(() => provider.synced)
    }
    await type(story, ann, 10, held?.doc.getText('text') ?? '')
  },
)

it.runIf(isThorough)('passes typing on every 2 s to a page that has no stream to the author', async () => {
  const story = new Story('no stream', { registrar: true })
  const [ann, , eve] = (await story.open(1, 1, 1)).map((tab) => new Editor(tab)) as [Editor, Editor, Editor]
  await story.pass(5_000)
  const { channels } = peerOf(ann.tab).connection
  const send = channels.send.bind(channels)
  channels.send = (name: string, to: string[], ...rest: unknown[]) =>
    send(
      name,
      to.filter((peerId) => peerId !== eve.peerId),
      ...rest,
    )
  const texts = ['']
  for (let key = 0; key < 75; key++) {
    texts.push(await type(story, ann, 1))
    expect(texts.slice(-2_600 / keyEvery)).toContain(eve.text.toString())
  }
})
