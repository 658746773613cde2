import { expect, it, onTestFinished, vi } from 'vitest'
import { Doc } from 'yjs'
import { type Guests, serveGuests, type TicketReason, type Visit } from '../../src/guests/index.js'
import * as limits from '../../src/guests/limits.js'
import { relayedMax } from '../../src/guests/member/seats.js'
import { createParty } from '../../src/guests/test-party.js'
import { ComityProvider, GuestProvider } from '../../src/yjs/index.js'
import { tableOf } from './blocks.js'
import { blankPage, blockOf, evaluate, guideOptions, itRunsEveryBlock } from './harness.js'

const manual = ['docs/guide/guests.md', 'docs/reference/guests.md']

/** A member that has run the first two blocks, and a function that opens a link with the first one. */
async function share() {
  const party = await createParty()
  const { room } = await party.join('ann', { ...guideOptions, secret: party.secret })
  const serve = vi.fn(serveGuests)
  async function open(link: string) {
    const [document, visit] = [blankPage(), vi.fn(party.network.page().visit)]
    const given = { document, visit, serveGuests: serve, join: () => room, location: new URL(link) }
    await party.soon(evaluate(blockOf(manual, "'/view'"), given))
    await party.soon(Promise.resolve(document.querySelector('button')?.onclick?.(null as never)))
    return { text: () => document.body.textContent, visiting: (await visit.mock.results[0]?.value) as Visit }
  }
  const link = (await open('https://app.example.org/')).text().replace('Open ', '')
  const guests: Guests = serve.mock.results[0]?.value
  await evaluate(blockOf(manual, 'note.isPublic'), { room, guests })
  return { ...party, guests, link, room, open }
}

it('a link shows the title and the public notes, also after a chat has put a full stop behind it', async () => {
  const { room, guests, link, open, soon, network } = await share()
  const [reader, staff] = [
    await open(`${link}.`),
    await open(`https://app.example.org/view#${await soon(guests.invite({ role: 'staff' }))}`),
  ]
  const [ofReader, ofStaff] = [vi.fn(), vi.fn()]
  reader.visiting.observe('notes').subscribe(ofReader)
  staff.visiting.observe('notes').subscribe(ofStaff)

  room.variable('title').set('Minutes')
  await soon(Promise.all([room.store.set('note/1', { isPublic: true }), room.store.set('note/2', { isPublic: false })]))
  await network.settle()

  expect(reader.text()).toBe('Minutes')
  expect(ofReader).toHaveBeenLastCalledWith([{ isPublic: true }])
  expect(ofStaff).toHaveBeenLastCalledWith([{ isPublic: true }, { isPublic: false }])
  await expect(open(link.slice(0, -1))).rejects.toMatchObject({ reason: 'damaged' satisfies TicketReason })
})

it('a reader gets an editor that is read-only, and an author one that edits the room', async () => {
  const { room, guests, guest, soon, network } = await share()
  const provider = new ComityProvider(room, 'text', new Doc())
  await evaluate(blockOf(manual, 'shareDocument'), { guests, provider })

  for (const role of ['reader', 'author']) {
    const { table: visiting } = await guest(await soon(guests.invite({ role })))
    const showEditor = (doc: Doc, _awareness: unknown, { editable }: { editable: boolean }) => {
      onTestFinished(() => doc.destroy())
      if (editable) doc.getText().insert(0, role)
    }
    await soon(evaluate(blockOf(manual, 'new GuestProvider'), { visiting, GuestProvider, Doc, showEditor }))
  }
  await network.settle()

  expect(provider.doc.getText().toString()).toBe('author')
  provider.destroy()
})

it('the calls that end access tell a removed guest why, and leave the other tickets', async () => {
  const { guests, link, open, soon, network } = await share()
  const [removed, other] = [await open(link), await open(link)]
  const showGuests = vi.fn()

  await soon(evaluate(blockOf(manual, 'keepGuests'), { guests, user: removed.visiting.user, showGuests }))
  await network.settle()

  expect(removed.visiting.observeStatus().current.error).toMatchObject({ name: 'TicketError', reason: 'removed' })
  expect(removed.text()).toContain('removed')
  expect(showGuests).toHaveBeenLastCalledWith([
    { user: other.visiting.user, role: 'reader', ticket: guests.tickets.current[0]?.id },
  ])
  expect(guests.tickets.current).toHaveLength(1)
})

it.each([
  { member: 'serves', early: [['Minutes']] },
  { member: 'does not serve', early: [] },
])('a page that visits first ends as a member, if the other member $member', async ({ member, early }) => {
  const { room, guests, link, secret, soon, network } = await share()
  await soon(room.variable('title').set('Minutes'))
  if (member !== 'serves') guests.close()
  const page = network.page()
  const showTitle = vi.fn()
  const setTimeout = vi.fn()
  let finishDownload = () => {}
  const download = new Promise((resolve) => {
    finishDownload = () => resolve({ join: page.join })
  })
  const block = blockOf(manual, 'const preview')
  const running = evaluate(
    { ...block, text: block.text.replace("import('comity')", 'download') },
    {
      visit: page.visit,
      ticket: link,
      signaling: 'ws://127.0.0.1/signal',
      secret,
      showTitle,
      download,
      setTimeout,
    },
  )

  await network.advance(3_000)
  setTimeout.mock.lastCall?.[0]()
  expect(showTitle.mock.calls).toEqual(early)

  finishDownload()
  await soon(running)
  await soon(room.variable('title').set('Agenda'))
  await network.settle()
  expect(showTitle.mock.calls).toEqual([...early, ['Minutes'], ['Agenda']])
  expect(guests.online.current).toEqual([])
})

it('[U13] has the values of the limits', () => {
  const numbers = tableOf('docs/reference/guests.md', 'Limits and rare cases').flatMap(([, cell = '']) =>
    [...cell.matchAll(/([\d,]+)( MiB)?/g)].map(
      ([, digits = '', unit]) => Number(digits.replaceAll(',', '')) * (unit ? 2 ** 20 : 1),
    ),
  )
  expect(numbers).toEqual([
    ...[limits.guestsMax, relayedMax, limits.ticketsMax, limits.usesMax, limits.viewBytesMax, limits.documentBytesMax],
    ...[limits.namesMax, limits.guestRate.perSecond, limits.handshakeRate.perSecond, limits.handshakesMax],
  ])
})

itRunsEveryBlock(manual, {
  stayAwake: 'hidden-cards.test.ts runs it',
  'createNetwork()': 'hidden-cards.test.ts runs it',
})
