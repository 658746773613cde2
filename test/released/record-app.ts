/**
 * Records the links, keys and names that `openRoom` of a release from 0.16.0 on writes, for `stored-app.test.ts`:
 * `node --import ./scripts/resolve.ts test/released/record-app.ts VERSION`. It never overwrites a recording.
 */
import { writeFileSync } from 'node:fs'
import process from 'node:process'
import { gzipSync } from 'node:zlib'
import { JSDOM } from 'jsdom'
import { releaseNamed } from '../../bench/release.js'
import type * as App from '../../src/app/index.js'
import type { noteRemoved } from '../../src/app/link/history.js'
import type { noteDeclined } from '../../src/app/link/known-rooms.js'
import type { closeLook, openLook } from '../../src/app/versions/look-tab.js'
import type { Room, roomAddress } from '../../src/index.js'
import type { keepVersions } from '../../src/versions/index.js'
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
  /** From 0.15.0 on. */
  readonly more?: {
    /** The invite link of `shopping` at the route `/list/7?sort=name` of a hash router. */
    readonly routeLink: string
    /** An export of `shopping`, in base64. */
    readonly backup: string
    /** The `sessionStorage` of a tab of the phone that looks at a version of `shopping`, whose `about` was `errands`. */
    readonly looking: Texts
    /** The storages of a browser whose tab has made a room, and has no work in it. */
    readonly justMade: { readonly local: Texts; readonly session: Texts }
  }
  /** From 0.16.0 on. */
  readonly marks?: {
    /** The `sessionStorage` of the tab that looked, after a restore and **Close**. **Undo** leads to `errands`. */
    readonly restored: Texts
    /** The `sessionStorage` of a tab that has removed `shopping`. */
    readonly removed: Texts
    /** From 0.17.0 on, that mark is in `localStorage` instead. */
    readonly removedInBrowser?: Texts
    /** The `localStorage` of `justMade`, after **I have a link**. */
    readonly declined: Texts
  }
}

/** `becomeAnotherInTab` is what the bar's button calls. */
type More = typeof App & {
  roomAddress: typeof roomAddress
  keepVersions: typeof keepVersions
  openLook: typeof openLook
  closeLook: typeof closeLook
  noteDeclined: typeof noteDeclined
  noteRemoved: typeof noteRemoved
  becomeAnotherInTab(address: string): unknown
}

const release = releaseNamed(process.argv[2] ?? '')
const code = await loadPageCode<More>(
  release,
  'src/app/index.ts',
  'src/app/link/history.ts',
  'src/app/link/known-rooms.ts',
  'src/app/people/person.ts',
  'src/app/versions/look-tab.ts',
  'src/versions/index.ts',
)
const trip = new Trip(code, {})
const newStorage = (): Storage => new JSDOM('', { url: 'https://app.test' }).window.localStorage
const [laptop, bens, phone, tablet] = [newStorage(), newStorage(), newStorage(), newStorage()]
const browsers = new Map([laptop, bens, phone, tablet].map((storage, i) => [storage, `browser ${i}`]))

/** One page opens that address, and is closed when the box has its work. */
async function visit(
  localStorage: Storage,
  url: string,
  answer: App.NameAnswer,
  work: (room: Room) => unknown = () => {},
  sessionStorage = newStorage(),
) {
  const { window } = new JSDOM('', { url: new URL(url, 'https://app.test').href })
  const { document, location, history } = window
  Object.assign(globalThis, { document, location, history, localStorage, sessionStorage, addEventListener() {} })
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

let version = { id: '', at: 0 }
const { link, user } = await visit(laptop, '/', { name: 'Ann' }, async (room) => {
  await room.store.set('about', 'errands')
  version = { id: await code.keepVersions(room, { keep: Number.POSITIVE_INFINITY }).save('Good'), at: Date.now() }
  await room.store.set('about', 'shopping')
})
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
let backup = ''
const routed = await visit(laptop, '/#/list/7?sort=name', { user }, async (room) => {
  backup = Buffer.from(await room.export()).toString('base64')
})
const made = await visit(tablet, '/', { name: 'Dan' })
await trip.network.close()

// The browser opens no further tab, so this one looks.
const looking = newStorage()
Object.assign(globalThis, { sessionStorage: looking, window: { open: () => null }, location: { reload() {} } })
code.openLook(`comity:look/${address}`, version.id, version.at)

const [restored, removed, declined] = [newStorage(), newStorage(), Object.assign(newStorage(), { ...tablet })]
Object.assign(globalThis, { sessionStorage: restored, localStorage: declined })
code.closeLook(`comity:look/${address}`, { ...version, isNewTab: false }, version.id)
code.noteDeclined(made.link.slice(-40))
const removedInBrowser = newStorage()
Object.assign(globalThis, { sessionStorage: removed, localStorage: removedInBrowser })
code.noteRemoved(link.slice(-40))

const recorded: RecordedApp = {
  copies: trip.copies,
  link,
  users: { Ann: user, Ben: ben.user, Cat: cat.user },
  phone: { ...phone } as Texts,
  tabs: { Ann: ann.tab, Cat: cat.tab },
  more: {
    routeLink: routed.link,
    backup,
    looking: { ...ann.tab, ...looking } as Texts,
    justMade: { local: { ...tablet } as Texts, session: made.tab },
  },
  marks: {
    restored: { ...ann.tab, ...restored },
    removed: { ...removed },
    removedInBrowser: { ...removedInBrowser },
    declined: { ...declined },
  },
}
writeFileSync(new URL(`app-${release}.json.gz`, import.meta.url), gzipSync(JSON.stringify(recorded)), { flag: 'wx' })
