/** Bad input to a team's app: each gets a named refusal, nothing stored is lost, and other documents go on. */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Page } from '@playwright/test'
import { isThorough } from '../../thorough.js'
import { expect } from '../desk.js'
import type { Office } from './office.js'
import {
  createDocument,
  field,
  invite,
  makeLink,
  password,
  pastePhotos,
  press,
  shows,
  showsPhotos,
  signUp,
  storedIn,
  write,
} from './people.js'
import { refused } from './routes.js'

/** Ann's open document with one photo, Dan who is a member only of another one, and a client without a login. */
interface Scene extends Office {
  readonly ann: Page
  readonly dan: Page
  readonly client: Page
  /** The routes of Ann's document and of the other one. */
  readonly own: string
  readonly other: string
  readonly photo: string
  readonly link: string
  readonly otherLink: string
}

const markup = '<img id=ran src=x onerror=fail()>'
const jpegStart = Buffer.from('ffd8ff', 'hex')

export async function refuseBadInput(office: Office): Promise<void> {
  await office.start()
  const ann = await office.open('ann', '/')
  await signUp(ann, markup, 'ann@example.org')
  const other = await createDocument(ann, 'Other')
  const [otherLink, invitation] = [await makeLink(ann), await invite(ann)]
  const dan = await office.open('dan', invitation)
  await signUp(dan, 'Dan')
  await refused(dan.request.post('/api/memberships', { data: { code: basename(invitation) } }), 403, 'no-invitation')
  const own = await createDocument(ann, markup)
  await write(ann, 'For the client')
  await pastePhotos(ann, 1)
  const [photo = ''] = await showsPhotos(ann, 1)
  const link = await makeLink(ann)
  const client = await office.open('client', link)
  for (const page of [ann, dan, client]) {
    await shows(page, markup)
    await expect(page.locator('#ran')).toHaveCount(0)
  }
  const scene = { ...office, ann, dan, client, own, other, photo, link, otherLink }
  const faults = isThorough ? [faultsOfTheServer] : []
  for (const part of [strangers, uploads, ...faults, endedLink, endedLogin]) await part(scene)
}

async function strangers({ ann, dan, client, own, other, photo }: Scene): Promise<void> {
  const account = await (await ann.request.get('/api/account')).json()
  const ofOwner = [
    ['post', 'invitations'],
    ['post', 'link'],
    ['delete', 'link'],
    ['delete', `people/${account.user.id}`],
  ] as const
  const ofMember = [
    ['get', 'sharing'],
    ['post', 'photos'],
    ['get', `photos/${basename(photo)}`],
  ] as const
  for (const [method, route] of [...ofOwner, ...ofMember]) {
    await refused(client.request[method](`${own}/${route}`), 401, 'no-login')
    await refused(dan.request[method](`${own}/${route}`), 403, 'no-access')
  }
  for (const [method, route] of ofOwner) await refused(dan.request[method](`${other}/${route}`), 403, 'not-owner')
  expect(await (await dan.request.get(`${other}/sharing`)).json()).toMatchObject({ ticket: null })
  for (const name of [basename(photo), '..%2F..%2Fkey'])
    await refused(dan.request.get(`${other}/photos/${name}`), 404, 'not-found')
  await refused(client.request.get('/api/account'), 401, 'no-login')
  const data = { name: 'Eve', email: 'eve@example.org', password }
  await refused(client.request.post('/api/auth/sign-up/email', { data }), 403, 'no-invitation')
  await refused(ann.request.delete(`${own}/people/${account.user.id}`), 409, 'owner-stays')
  await refused(ann.request.delete(`${own}/link`, { headers: { origin: 'http://localhost:1' } }), 403, 'other-origin')
  for (const title of [' ', 7, 'x'.repeat(121)])
    await refused(ann.request.post('/api/documents', { data: { title } }), 400, 'bad-title')

  await dan.goto(ann.url())
  await shows(dan, 'You have no access')
  // Even the room's secret does not let Dan in. An answer of the server would correct his list, so only a new page,
  // which gets none, is given Ann's.
  const { user } = await (await dan.request.get('/api/account')).json()
  await dan.addInitScript('window.fetch = () => Promise.reject(new TypeError())')
  await dan.addInitScript((text) => localStorage.setItem('account', text), JSON.stringify({ ...account, user }))
  await dan.reload()
  await shows(dan, 'The server does not let you into this document')
  await dan.context().close()
}

async function uploads({ ann, own }: Scene): Promise<void> {
  const upload = (data: Buffer | string) =>
    ann.request.post(`${own}/photos`, { data, headers: { 'content-type': 'image/jpeg' } })
  await refused(upload(Buffer.concat([jpegStart], 10_000_001)), 413, 'too-large')
  for (const page of ['', markup, '<svg onload="fail()"/>']) await refused(upload(page), 415, 'not-a-photo')
  await ann.setInputFiles('[type=file]', { name: 'page.png', mimeType: 'image/png', buffer: Buffer.from(markup) })
  await shows(ann, 'page.png was not added. A photo has to be')
  await refused(upload(Buffer.concat([jpegStart, Buffer.from(markup)])), 415, 'not-a-photo')
}

/** Loaded before the server: the disk is full after a photo's first byte. */
const fullDisk = `
import fs from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
const { writeFile } = fs
fs.writeFile = async (file, ...rest) => {
  if (!String(file).includes('photos')) return writeFile(file, ...rest)
  await writeFile(file, 'x')
  throw Object.assign(new Error('no space left on device'), { code: 'ENOSPC' })
}
syncBuiltinESMExports()`

/** The disk takes no photo, and `serve` throws for the other document. */
async function faultsOfTheServer({
  app,
  data,
  start,
  stop,
  log,
  ann,
  client,
  own,
  other,
  link,
  otherLink,
}: Scene): Promise<void> {
  const [rooms, preload] = [join(app, 'dist/server/rooms.js'), join(data, 'full-disk.mjs')]
  const source = readFileSync(rooms, 'utf8')
  await stop('SIGTERM')
  try {
    writeFileSync(preload, fullDisk)
    writeFileSync(
      rooms,
      source.replace(/function serve\(.*/, `$& if (id === '${basename(other)}') throw new Error('a slip in serve');`),
    )
    await start('start', { NODE_OPTIONS: `--import=${pathToFileURL(preload)}` })
  } finally {
    writeFileSync(rooms, source)
    rmSync(preload)
  }
  await client.goto(otherLink)
  await shows(client, 'The server cannot show this document')
  expect(log()).toContain('a slip in serve')

  const files = () => readdirSync(join(data, 'photos', basename(own)))
  const before = files()
  await pastePhotos(ann, 1)
  await shows(ann, "The server's disk is full")
  expect(files()).toEqual(before)
  await write(ann, 'Text goes on')
  await client.goto(link)
  for (const text of ['For the client', 'Text goes on']) await shows(client, text)
}

async function endedLink({ ann, client, own, other, link }: Scene): Promise<void> {
  const [photo = ''] = await showsPhotos(client, 1)
  for (const url of [photo.replace(own, other), photo.replace('signature=', 'signature=1')])
    await refused(client.request.get(url), 403, 'ended-signature')
  await press(ann, 'End the link')
  await shows(client, 'This link has ended')
  const next = await makeLink(ann)
  await client.reload()
  await shows(client, 'This link has ended')
  await refused(client.request.get(photo), 403, 'ended-signature')
  await client.goto(link.slice(0, -9))
  await shows(client, 'This link is incomplete')
  await client.goto(`${next}).`)
  await shows(client, 'For the client')

  const [tile = ''] = await showsPhotos(client, 1)
  await press(ann, 'Take the photo out')
  await expect(client.locator('.photos img')).toHaveCount(0)
  for (const url of [tile, tile.replace('_small', '')]) await refused(client.request.get(url), 404, 'not-found')
}

/** An ended login loses no edit, and a logout leaves nothing in the browser. */
async function endedLogin({ start, stop, ann, client }: Scene): Promise<void> {
  await stop('SIGTERM')
  await write(ann, 'Written as the login ended')
  await ann.context().clearCookies()
  await start()
  await field(ann, 'Email').fill('ann@example.org')
  await field(ann, 'Password').fill('not the password')
  await press(ann, 'Log in')
  await shows(ann, 'Invalid email or password')
  await field(ann, 'Password').fill(password)
  await press(ann, 'Log in')
  await shows(client, 'Written as the login ended')
  await ann.getByRole('link', { name: 'My documents' }).click()
  await press(ann, 'Log out')
  await shows(ann, 'I am new here')
  await expect.poll(() => storedIn(ann)).toEqual({ databases: 0, photos: 0 })
  await refused(ann.request.get('/api/account'), 401, 'no-login')
}
