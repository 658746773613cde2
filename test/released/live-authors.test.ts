/** Release 0.6.0 has no receipts for an author's edits. Its guests meet today's member, and the reverse. */
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import * as Y from 'yjs'
import type { VisitOptions } from '../../src/guests/index.js'
import { isInHistory } from './builds.js'
import { type GuestsCode, loadGuestsCode, platformOf, soon, today } from './guests-code.js'

/** The author has loaded "Minutes", and its member has since begun again with an empty document. */
async function meet(ofMember: GuestsCode, ofGuest: GuestsCode) {
  const network = ofMember.createNetwork({ latency: 10 })
  onTestFinished(() => network.close())
  const room = await soon(network, network.page('member').join('hall', { secret: await ofMember.createSecret('hall') }))
  const guests = ofMember.serveGuests(room)
  const mayEdit = vi.fn(() => true)
  const share = () => {
    const provider = new ofMember.ComityProvider(room, 'text', new Y.Doc())
    onTestFinished(() => provider.destroy())
    guests.shareDocument('text', provider, { mayEdit })
    return provider
  }
  const first = share()
  first.doc.getText().insert(0, 'Minutes')
  const errors: unknown[] = []
  const options: Partial<VisitOptions> = { onError: (error) => errors.push(error), onWaiting() {} }
  const [platform, ticket] = [platformOf(ofMember, network.page('author')), await soon(network, guests.invite())]
  const table = await soon(network, ofGuest.visitOn(platform, ticket, options as VisitOptions))
  const author = new ofGuest.GuestProvider(table, 'text', new Y.Doc())
  onTestFinished(() => author.destroy())
  await soon(network, author.loaded)
  first.destroy()
  const members = share().doc.getText()
  await network.settle()
  return { network, guests, mayEdit, errors, table, author, text: author.doc.getText(), members }
}

describe.runIf(isInHistory('0.6.0'))('[U8] authors beside release 0.6.0', () => {
  let old: GuestsCode
  beforeAll(async () => {
    old = await loadGuestsCode('0.6.0')
  })

  it('an old author gets through to a member that is behind, and learns of its new right', async () => {
    const { network, guests, mayEdit, errors, author, text, members } = await meet(today, old)
    // An update that stays pending at the author, and is part of each answer.
    Y.applyUpdate(author.doc, Uint8Array.of(1, 1, 2, 5, 4, 1, 1, 116, 1, 120, 0))

    text.insert(7, ' of May')
    await network.advance(5_000)
    expect(members.toString()).toBe('Minutes of May')
    expect(mayEdit.mock.calls.length).toBeLessThan(15)
    expect(errors).toEqual([])
    mayEdit.mockReturnValue(false)
    guests.refresh()
    await network.settle()

    expect(author.mayEdit).toBe(false)
  })

  it('an author that an old member removes hears only of that', async () => {
    const { network, guests, errors, table, text } = await meet(old, today)
    text.insert(7, ' of May')
    await network.settle()

    await soon(network, guests.remove(table.user))
    await network.advance(16_000)

    expect(errors).toMatchObject([{ reason: 'removed' }])
  })

  it('an old member confirms a flush and the last edits, and an edit that it cannot take gives an error', async () => {
    const { network, mayEdit, errors, table, author, text, members } = await meet(old, today)

    text.insert(7, ' of May')
    expect(
      await soon(
        network,
        author.flush().then(() => members.toString()),
      ),
    ).toBe('Minutes of May')
    text.insert(0, 'x'.repeat(2 ** 20))
    await expect(soon(network, author.flush())).rejects.toMatchObject({ limit: 'guestEditBytes' })
    expect(author.synced).toBe(false)
    text.delete(0, 2 ** 20)
    await soon(network, author.flush())
    expect(author.synced).toBe(true)
    mayEdit.mockReturnValue(false)
    text.delete(0, 3)
    await expect(soon(network, author.flush())).rejects.toMatchObject({ reason: 'read-only' })
    await network.advance(2_000)
    mayEdit.mockReturnValue(true)
    text.insert(0, 'x'.repeat(200_000))
    table.leave()
    await network.advance(16_000)

    expect(members.length).toBe(200_011)
    expect(errors).toMatchObject([{ limit: 'guestEditBytes' }, { reason: 'read-only' }])
  })
})
