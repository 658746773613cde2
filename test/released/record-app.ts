/**
 * Records the links, keys and names that `openRoom` of a release from 0.14.0 on writes, for `stored-app.test.ts`:
 * `node scripts/run.mjs test/released/record-app.ts VERSION`. It never overwrites a recording.
 */
import { writeFileSync } from 'node:fs'
import process from 'node:process'
import { gzipSync } from 'node:zlib'
import { JSDOM } from 'jsdom'
import { releaseNamed } from '../../bench/release.js'
import type * as App from '../../src/app/index.js'
import type { Room, roomAddress } from '../../src/index.js'
import { loadPageCode } from './mailbox-code.js'
import { type Copies, Trip } from './stored-mailbox.js'

/** The keys and texts of a `localStorage` or a `sessionStorage`. */
export type Texts = Readonly<Record<string, string>>

export interface RecordedApp {
  /** The boxes of two rooms of the name `trip`. Each has its word in the key `about`: `shopping` and `camping`. */
  readonly copies: Copies
  /** The invite link of `shopping`. */
  readonly link: string
  /** The `user` of each person in `shopping`, by her name. */
  readonly users: Readonly<Record<'Ann' | 'Ben' | 'Cat', string>>
  /** The `localStorage` of Ann's phone. It was invited to `shopping`, and has then made `camping`. */
  readonly phone: Texts
  /** The `sessionStorage` of its two tabs in `shopping`. The second one has become another person. */
  readonly tabs: Readonly<Record<'Ann' | 'Cat', Texts>>
}

/** `becomeAnotherInTab` is what the bar's button calls. */
type More = typeof App & { roomAddress: typeof roomAddress; becomeAnotherInTab(address: string): unknown }

const release = releaseNamed(process.argv[2] ?? '')
const code = await loadPageCode<More>(release, 'src/app/index.ts', 'src/app/person.ts')
const trip = new Trip(code, {})
const newStorage = (): Storage => new JSDOM('', { url: 'https://app.test' }).window.localStorage
const [laptop, bens, phone] = [newStorage(), newStorage(), newStorage()]
const browsers = new Map([laptop, bens, phone].map((storage, i) => [storage, `browser ${i}`]))

/** One page opens that address, and is closed when the box has its work. */
async function visit(
  localStorage: Storage,
  url: string,
  answer: App.NameAnswer,
  work: (room: Room) => unknown = () => {},
  sessionStorage = newStorage(),
) {
  const { window } = new JSDOM('', { url: new URL(url, 'https://app.test').href })
  const { location, history } = window
  Object.assign(globalThis, { location, history, localStorage, sessionStorage, addEventListener() {} })
  const page = trip.network.page(browsers.get(localStorage))
  const installation = page.install()
  const room = await code.openRoom('trip', { bar: false, mailbox: code.mailbox(trip.storage), askName: () => answer })
  await room.ready
  await work(room)
  await trip.network.settle()
  await trip.until(() => room.unsaved.current === 0 && code.observeMailbox(room).current.state === 'current')
  const link = code.inviteLink(room)
  await trip.done(room.leave())
  page.close()
  installation.dispose()
  await trip.network.advance(3_000)
  return { link, user: room.user, tab: { ...sessionStorage } as Texts }
}

const { link, user } = await visit(laptop, '/', { name: 'Ann' }, (room) => room.store.set('about', 'shopping'))
const ben = await visit(bens, link, { name: 'Ben' })
const ann = await visit(phone, link, { user }, (room) => code.nameRoom(room, 'Groceries'))

const address = await code.roomAddress('trip', link.slice(-40))
const ofCat = newStorage()
Object.assign(globalThis, { sessionStorage: ofCat })
code.becomeAnotherInTab(address)
const cat = await visit(phone, link, { name: 'Cat' }, undefined, ofCat)

await visit(phone, '/#new', { name: 'Ann' }, (room) => {
  code.nameRoom(room, 'Tents')
  return room.store.set('about', 'camping')
})
await trip.network.close()

const recorded: RecordedApp = {
  copies: trip.copies,
  link,
  users: { Ann: user, Ben: ben.user, Cat: cat.user },
  phone: { ...phone } as Texts,
  tabs: { Ann: ann.tab, Cat: cat.tab },
}
writeFileSync(new URL(`app-${release}.json.gz`, import.meta.url), gzipSync(JSON.stringify(recorded)), { flag: 'wx' })
