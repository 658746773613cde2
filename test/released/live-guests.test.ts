/** A guest of a release visits today's member, and the reverse. Each side runs only its own code, in virtual time. */
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import * as Y from 'yjs'
import type { InviteOptions, VisitOptions } from '../../src/guests/index.js'
import { stream } from '../../src/guests/test-stream.js'
import { log } from '../../src/guests/test-table.js'
import { everyNth } from '../thorough.js'
import { isInHistory, previousRelease } from './builds.js'
import { type GuestsCode, loadGuestsCode, platformOf, soon, today } from './guests-code.js'

/** A member that shares a view, a document and a game. Only the role `author` may edit and act. */
async function openRoom(ofMember: GuestsCode, ofGuest: GuestsCode) {
  const network = ofMember.createNetwork({ latency: 10 })
  onTestFinished(() => network.close())
  const errors: unknown[] = []
  const onError = (error: unknown) => errors.push(error)
  const secret = await ofMember.createSecret('hall')
  const room = await soon(network, network.page('member').join('hall', { secret, user: 'member' }))
  const guests = ofMember.serveGuests(room, { onError })
  const provider = new ofMember.ComityProvider(room, 'text', new Y.Doc())
  onTestFinished(() => provider.destroy())
  const game = ofMember.replicate(room, 'game', { ...log, onError })
  const isAuthor = ({ role }: { role: string }) => role === 'author'
  guests.share('board', room.store.observe('board'), { view: (found, { role }) => ({ role, board: found?.value }) })
  guests.shareDocument('text', provider, { mayEdit: isAuthor })
  guests.shareGame('game', game, {
    view: (state) => state,
    mayAct: (guest, word) => isAuthor(guest) && word !== 'forbidden',
  })

  const invite = (options: InviteOptions) => soon(network, guests.invite(options))

  async function visit(ticket: string, browser: string, code = ofGuest) {
    const page = network.page(browser)
    const options: Partial<VisitOptions> = { onError, onWaiting() {} }
    const table = await soon(network, code.visitOn(platformOf(ofMember, page), ticket, options as VisitOptions))
    return { page, table }
  }

  async function openDocument(role: string) {
    const { table } = await visit(await invite({ role }), role)
    const opened = new ofGuest.GuestProvider(table, 'text', new Y.Doc())
    onTestFinished(() => opened.destroy())
    await soon(network, opened.loaded)
    return opened
  }

  return { network, errors, room, guests, provider, game, invite, visit, openDocument }
}

for (const release of [previousRelease])
  describe.runIf(isInHistory(release))(`release ${release} beside today's code`, () => {
    let old: GuestsCode
    beforeAll(async () => {
      old = await loadGuestsCode(release)
    })

    describe.each(['guest', 'member'])('with an old %s', (side) => {
      const open = () => (side === 'guest' ? openRoom(today, old) : openRoom(old, today))

      it('a view loads and follows changes, also large ones and those after a quiet minute', async () => {
        const { network, errors, room, guests, invite, visit } = await open()
        const { table } = await visit(await invite({ role: 'reader', user: 'ann' }), 'ann')
        const view = table.observe('board')
        const long = 'x'.repeat(40_000)
        for (const board of [{ rows: [1] }, { rows: [1, 2], long }, { rows: [2], long }, null]) {
          await soon(network, room.store.set('board', board))
          await network.settle()
          expect(view.current).toEqual({ role: 'reader', board })
          await network.advance(60_000)
        }
        expect(guests.online.current).toMatchObject([{ user: 'ann', role: 'reader' }])
        expect(errors).toEqual([])
        await expect(soon(network, table.observe('other').loaded)).rejects.toMatchObject({ name: 'ShareError' })
      })

      it('edits and cursors of a document pass both ways, and so do the edits of an outage', async () => {
        const { network, errors, provider, openDocument } = await open()
        provider.doc.getText().insert(0, 'Minutes')
        provider.awareness.setLocalState({ name: 'member' })
        const [author, reader] = [await openDocument('author'), await openDocument('reader')]
        expect(author.mayEdit).toBe(true)
        expect(reader.mayEdit).toBe(false)
        author.awareness.setLocalState({ name: 'author' })
        author.doc.getText().insert(7, ' of May')
        await network.settle()
        for (const { doc, awareness } of [provider, author, reader]) {
          expect(doc.getText().toString()).toBe('Minutes of May')
          const names = [...awareness.getStates().values()].flatMap((state) => state['name'] ?? [])
          expect(names.sort()).toEqual(['author', 'member'])
        }
        network.partition(['author'])
        await network.advance(20_000)
        author.doc.getText().delete(11, 3)
        author.doc.getText().insert(11, 'June')
        provider.doc.getText().insert(0, 'The ')
        network.heal()
        await network.advance(20_000)
        for (const { doc } of [provider, author, reader]) expect(doc.getText().toString()).toBe('The Minutes of June')
        expect(author.synced).toBe(true)
        expect(errors).toEqual([])
      })

      it('a game takes actions, refuses some with their cause, and begins anew after a deletion', async () => {
        const { network, errors, game, invite, visit } = await open()
        const play = async (role: string) => (await visit(await invite({ role }), role)).table.game('game')
        const [player, watcher] = [await play('author'), await play('reader')]
        await soon(network, Promise.all([player.dispatch('a'), player.dispatch('b')]))
        await soon(network, game.dispatch('c'))
        const refusal = { name: 'ActionRefusedError', message: expect.stringContaining('not after 3') }
        await expect(soon(network, player.dispatch('no'))).rejects.toMatchObject(refusal)
        await expect(soon(network, watcher.dispatch('d'))).rejects.toMatchObject({ name: 'ShareError' })
        await network.settle()
        for (const { current } of [game, player, watcher]) expect(current).toEqual(['a', 'b', 'c'])
        await soon(network, game.delete())
        await network.settle()
        await soon(network, player.dispatch('e'))
        expect(player.current).toEqual(['e'])
        expect(errors).toEqual([])
      })

      it('each action of a guest that awaits no verdict gets its result, in order', async () => {
        const { network, errors, game, invite, visit } = await open()
        const { page, table } = await visit(await invite({ role: 'author' }), 'ann')
        const clock = platformOf(side === 'guest' ? today : old, page)
        const words = ['a', 'b', 'no', 'c', 'forbidden', 'd', 'e']
        const { results } = await soon(network, stream(clock, table.game('game').dispatch, words, 5))
        expect(results).toEqual(['ok', 'ok', 'action-refused', 'ok', 'not-allowed', 'ok', 'ok'])
        expect(game.confirmed).toEqual(['a', 'b', 'c', 'd', 'e'])
        expect(errors).toEqual([])
      })

      it('a reload into the other code keeps the user, and its pending actions count once', async () => {
        const { network, game, invite, visit } = await open()
        const ticket = await invite({ role: 'author', uses: 1 })
        const before = await visit(ticket, 'ann')
        const { dispatch } = before.table.game('game')
        await soon(network, dispatch('a'))
        void Promise.allSettled([dispatch('b'), dispatch('c')])
        before.page.close()
        const { table } = await visit(ticket, 'ann', side === 'guest' ? today : old)
        await soon(network, table.game('game').dispatch('d'))
        expect(table.user).toBe(before.table.user)
        expect(game.confirmed).toEqual(['a', 'b', 'c', 'd'])
        expect(table.game('game').dropped).toEqual([])
      })

      it('a ticket that is used up or revoked gives a TicketError', async () => {
        const { network, guests, invite, visit } = await open()
        const ticket = await invite({ uses: 1 })
        const { table } = await visit(ticket, 'ann')
        await expect(visit(ticket, 'ben')).rejects.toMatchObject({ name: 'TicketError', reason: 'used-up' })
        await soon(network, guests.revoke(ticket))
        await network.settle()
        expect(table.error).toMatchObject({ name: 'TicketError', reason: 'revoked' })
      })
    })
  })

describe.runIf(isInHistory('0.6.0'))('[U1] a release that is no longer served', () => {
  it.each(
    everyNth(
      [
        ['guest', '0.8.0', 'view'],
        ['guest', '0.6.0', 'document'],
        ['member', '0.6.0', 'document'],
        ['member', '0.15.0', 'game'],
      ] as const,
      3,
    ),
  )('with a %s of %s, the visit fails when it asks for a %s', async (side, release, kind) => {
    const old = await loadGuestsCode(release)
    const [ofMember, ofGuest] = side === 'guest' ? [today, old] : [old, today]
    const { network, room, guests, invite, visit } = await openRoom(ofMember, ofGuest)
    const { table } = await visit(await invite({ role: 'author' }), 'ann')
    const ask = {
      view: () => table.observe('board'),
      game: () => table.game('game'),
      document: () => new ofGuest.GuestProvider(table, 'text', new Y.Doc()),
    }

    await expect(soon<unknown>(network, ask[kind]().loaded)).rejects.toMatchObject({ name: 'IncompatiblePeerError' })

    await network.settle()
    expect([table.status, room.status, guests.online.current]).toEqual(['failed', 'ready', []])
  })
})
