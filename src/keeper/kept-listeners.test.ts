import { describe, expect, it } from 'vitest'
import type { Awareness } from 'y-protocols/awareness'
import type * as Y from 'yjs'
import type { ServedDocument } from '../signaling/index.js'
import { shareBoard, startOffice, until } from './test-serving.js'
import { storedText } from './test-stored.js'

const events = [
  'beforeAllTransactions',
  'beforeTransaction',
  'beforeObserverCalls',
  'afterTransaction',
  'afterTransactionCleanup',
  'update',
  'updateV2',
  'afterAllTransactions',
  'destroy',
] as const

function fail(): never {
  throw new Error('no database')
}

/** A stored board that stays open, and whose `serve` gives its document to `prepare`. */
async function boardWith(prepare: (held: ServedDocument<Y.Doc>) => void) {
  const office = await startOffice()
  const { address, ticket } = await office.found('board', 'author')
  await office.restart({
    limits: { lingerMs: 60_000 },
    async serve(served) {
      prepare(await served.document<Y.Doc>('text'))
      await shareBoard(served)
    },
  })
  const withText = (use: (text: Y.Text, held: ServedDocument<Y.Doc>) => Promise<void>) =>
    office.server.withRoom(address, async ({ document }) => {
      const held = await document<Y.Doc>('text')
      await use(held.doc.getText(), held)
    })
  return { office, address, ticket, withText }
}

describe("[W1] a resolved flush() means the disk, whatever the app's code does", { timeout: 120_000 }, () => {
  it('stores and shows the edits of the app, a guest and a page while each listener throws or rejects', async () => {
    const { office, address, ticket, withText } = await boardWith(({ doc, awareness }) => {
      for (const listener of [fail, async () => fail(), () => Promise.reject(Object.create(null))]) {
        for (const event of events) doc.on(event, listener)
        for (const event of ['change', 'update', 'destroy']) (awareness as Awareness).on(event, listener)
      }
    })
    await withText((text, held) => {
      text.insert(5, ' app')
      return held.flush()
    })
    expect(await storedText(office, address)).toBe('board app')
    const [ann, client] = [await office.edit(address), await office.look(ticket)]
    for (const [writer, before, more] of [
      [client, 'board app', ' guest'],
      [ann, 'board app guest', ' page'],
    ] as const) {
      await writer.shows(before)
      writer.text.insert(before.length, more)
      await writer.provider.flush()
      expect(await storedText(office, address)).toBe(before + more)
    }
    await client.shows('board app guest page')
    ann.provider.awareness.setLocalState({ name: 'Ann' })
    await until(() => expect([...client.provider.awareness.getStates().values()]).toContainEqual({ name: 'Ann' }))
    expect(office.lines.join('\n')).toContain(
      'a listener of "update" on the Yjs document "text" has thrown: no database',
    )
  })

  it("stores an observer's own edit with a page's origin, and an edit whose transaction calls flush()", async () => {
    const { office, address, withText } = await boardWith(({ doc }) =>
      doc.getText().observe((_, { origin, local }) => {
        if (local) return
        doc.transact(() => doc.getText().insert(0, 'seen '), origin)
        fail()
      }),
    )
    // The page's edit then goes to the log, and not into a new state.
    const long = 'x'.repeat(5_000)
    await withText((text, held) =>
      held.doc.transact(() => {
        text.insert(5, long)
        return held.flush()
      }),
    )
    expect(await storedText(office, address)).toBe(`board${long}`)
    const ann = await office.edit(address)
    await ann.shows(`board${long}`)
    ann.text.insert(5, '!')
    await ann.provider.flush()
    expect(await storedText(office, address)).toBe(`seen board!${long}`)
  })

  it('rejects after a value that Yjs cannot write, and stores again with the next copy', async () => {
    const { office, address, withText } = await boardWith(() => {})
    await withText(async (text, held) => {
      expect(() => text.insert(0, 'row', { id: 1n })).toThrow(TypeError)
      text.insert(0, 'lost ')
      await expect(held.flush()).rejects.toMatchObject({ code: 'conflict' })
    })
    await withText((text, held) => {
      text.insert(5, '!')
      return held.flush()
    })
    expect(await storedText(office, address)).toBe('board!')
    expect(office.lines).toEqual([expect.stringContaining('reads it from the disk again')])
  })
})
