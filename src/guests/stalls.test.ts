/** A guest keeps the link to a silent member until another member has admitted it. */
import { expect, it, onTestFinished, vi } from 'vitest'
import { isThorough } from '../../test/thorough.js'
import { GuestServer } from '../simulation/doubles/guest-server.js'
import { createTable, log } from './test-table.js'

async function seat() {
  const party = await createTable(log)
  const laptop = await party.dealer('laptop')
  const eve = await party.player(await laptop.invite('eve'), 'eve')
  await party.network.settle()
  return { ...party, laptop, eve }
}

/** No new socket of a guest opens. */
function stopSignaling(): void {
  const dial = vi.spyOn(GuestServer.prototype, 'dial').mockReturnValue({ send() {}, close() {}, addEventListener() {} })
  onTestFinished(() => dial.mockRestore())
}

it.each([6_000, 120_000])('[U5] without signaling a guest outlasts a stall of %i ms at any instant', async (stall) => {
  const { network, soon, until, laptop, eve } = await seat()
  const words: string[] = []
  const act = (word: string) => words.push(word) && eve.game.dispatch(word)
  stopSignaling()
  for (let at = 0; at < 120; at += isThorough ? 5 : 40) {
    const before = act(`before ${at}`)
    await network.advance(at)
    laptop.page.freeze(stall)
    await network.advance(stall - 500)
    expect(eve.table.status).toBe('waiting')

    await soon(Promise.all([before, act(`during ${at}`)]))
    await until(() => eve.table.status === 'ready')
  }

  expect(eve.game.current).toEqual(words)
  expect(eve.errors).toEqual([])
})

it('[U5] without signaling a guest gets a view that it has asked for during a stall', async () => {
  const { network, soon, laptop, eve } = await seat()
  await soon(laptop.room.store.set('title', 'first'))
  stopSignaling()
  laptop.page.freeze(10_000)
  await network.advance(8_000)
  const title = eve.table.observe('title')
  await soon(title.loaded)

  expect(eve.waits[0]).toBe('signaling')
  expect(title.current).toBe('first')
})

it('[U5] a guest has one link, at whichever instant of its move the old member wakes', {
  timeout: 120_000,
}, async () => {
  const { network, soon, until, dealer, join, laptop, eve } = await seat()
  const members = [laptop, await dealer('tablet')]
  const linksOf = ({ guests }: typeof laptop): unknown[] => Reflect.get(guests, 'inspection').links
  const words: string[] = []
  await join('third')
  for (let stall = 4_950; stall < 5_250; stall += isThorough ? 5 : 40) {
    words.push(`before ${stall}`, `during ${stall}`)
    await eve.act(`before ${stall}`)
    members.find((member) => linksOf(member).length > 0)?.page.freeze(stall)
    await soon(eve.game.dispatch(`during ${stall}`))
    await network.advance(2_000)
    await until(() => eve.table.status === 'ready')

    expect(members.flatMap(linksOf)).toHaveLength(1)
  }

  expect(eve.game.current).toEqual(words)
})
