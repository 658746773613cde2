/** The logic of examples/inspection, for two people who are apart. */
import { expect, it } from 'vitest'
import { Report } from '../../examples/inspection/report.js'
import { editKey } from '../../src/index.js'
import { planWitnessedTrip } from '../../src/mailbox/test-trip.js'

/** Ann and Ben have a report with the findings a, b and c. */
async function open() {
  const trip = await planWitnessedTrip()
  const { enter, network, done, until } = trip
  const join = async (name: string) => {
    const person = await enter(name)
    const report = new Report(person.room)
    report.onChange(() => {})
    await done(report.loaded)
    const write = (id: string, text: string) => {
      const edit = editKey<object>(person.room.store, `report/finding/${id}`)
      edit.update((record) => ({ ...record, text }))
      return edit
    }
    return { ...person, report, write, order: () => report.findings.map(({ id }) => id).join('') }
  }
  const [ann, ben] = [await join('ann'), await join('ben')]
  await done(Promise.all([...'abc'].map((id) => ann.report.add(id))))
  await until(() => ben.order() === 'abc')
  await network.advance(3_000)
  const meet = async () => {
    await ann.saved()
    network.goOnline('ben')
    await network.advance(15_000)
    expect(ben.order()).toBe(ann.order())
    return ann.order()
  }
  return { ...trip, ann, ben, meet }
}

it("a move between two findings that were added at once leaves a colleague's offline move", async () => {
  const { ann, ben, network, done, until, meet } = await open()
  await done(Promise.all([ann.report.add('x'), ben.report.add('y')]))
  await until(() => ann.order().length === 5 && ann.order() === ben.order())
  network.goOffline('ben')
  await done(ben.report.move('c', 0))
  await done(ann.report.move('a', 3))
  expect(await meet()).toMatch(/^cb(xay|yax)$/)
  expect([ann.room.unmerged.current, ben.room.unmerged.current]).toEqual([[], []])
})

it("a move leaves a colleague's edit of that finding open", async () => {
  const { ann, ben, done, until } = await open()
  const edit = ben.write('c', 'Loose rail')
  await until(() => edit.state === 'held')
  await done(ann.report.move('c', 0))
  await until(() => ben.order() === 'cab')
  expect(await done(edit.finish())).toBe(true)
})

it('a removed finding stays removed, and its offline editor is offered the whole of it', async () => {
  const { ann, ben, network, done, meet } = await open()
  network.goOffline('ben')
  await done(Promise.all([ben.write('a', 'Loose rail').finish(), ben.report.move('b', 2)]))
  await done(Promise.all([ann.report.remove('a'), ann.report.remove('b')]))
  expect(await meet()).toBe('c')
  expect(ben.room.unmerged.current.map(({ value }) => value)).toEqual([{ text: 'Loose rail' }])
  await done(ben.room.store.set('report/finding/a', { text: 'Loose rail' }))
  expect(await meet()).toBe('ac')
})

it('the later of two moves of one finding counts, and nothing is asked', async () => {
  const { ann, ben, network, done, meet } = await open()
  network.goOffline('ben')
  await done(ann.report.move('c', 0))
  await network.advance(15_000)
  await done(ben.report.move('c', 1))
  expect(await meet()).toBe('acb')
  expect([ann.room.unmerged.current, ben.room.unmerged.current]).toEqual([[], []])
})

it('a finding with its place in its record keeps that place, and one without any comes last', async () => {
  const { ann, done, meet } = await open()
  await done(ann.room.store.set('report/finding/x', { place: 'Zz' }))
  await done(ann.room.store.set('report/finding/0', {}))
  expect(await meet()).toBe('xabc0')
  await done(Promise.all([ann.report.add('d'), ann.report.move('x', 1)]))
  expect(await meet()).toBe('axbc0d')
})

it('a sign-off holds only for the content and the order that its signer saw', async () => {
  const { ann, ben, network, done, until, meet } = await open()
  const holds = async () => {
    await network.advance(1_000)
    const lists = await done(Promise.all([ann, ben].map(({ report }) => report.signOffs())))
    return lists.map((list) => list.map(({ user, isCurrent }) => `${user} ${isCurrent}`).join())
  }
  network.goOffline('ben')
  await done(ben.write('a', 'Loose rail').finish())
  await done(ann.report.sign())
  expect(await holds()).toEqual(['ann true', ''])
  await meet()
  expect(await holds()).toEqual(['ann false', 'ann false'])
  await done(ben.report.sign())
  expect(await holds()).toEqual(['ann false,ben true', 'ann false,ben true'])
  await done(ann.report.move('c', 0))
  await until(() => ben.order() === 'cab')
  expect(await holds()).toEqual(['ann false,ben false', 'ann false,ben false'])
})
