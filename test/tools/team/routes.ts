/** The server of a team's app without a browser: its settings, and what each route does and refuses. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { type APIRequestContext, type APIResponse, request } from '@playwright/test'
import { expect } from '../desk.js'
import type { Office } from './office.js'
import { password, setupCodeIn } from './people.js'
import { describePicture, expectPictureAlone, phonePhoto, screenRecording } from './photo.js'

type Caller = APIRequestContext & { id: string }

/** Ann administers. Bob owns the document at `path`, Cy is its member, and the visitor has no login. */
type Scene = Office & Record<'ann' | 'bob' | 'cy' | 'visitor', Caller> & { path: string }

export async function refused(answer: Promise<APIResponse>, status: number, error: string): Promise<void> {
  const response = await answer
  expect({ status: response.status(), ...(await response.json()) }, response.url()).toMatchObject({ status, error })
}

async function granted(answer: Promise<APIResponse>): ReturnType<APIResponse['json']> {
  const response = await answer
  expect(response.status(), `${response.url()}: ${await response.text()}`).toBe(200)
  return response.json()
}

const signUp = (caller: Caller, name: string, invitation = '', more = {}) =>
  caller.post('/api/auth/sign-up/email', {
    data: { name, email: `${name}@example.org`, password, invitation, ...more },
  })
const logIn = (caller: Caller, name: string, given = password) =>
  caller.post('/api/auth/sign-in/email', { data: { email: `${name}@example.org`, password: given } })
const create = async (caller: Caller) =>
  `/api/documents/${(await granted(caller.post('/api/documents', { data: { title: 'Plan' } }))).id}`
const invite = async (caller: Caller, path: string) => (await granted(caller.post(`${path}/invitations`))).code
const accept = (caller: Caller, code: string) => caller.post('/api/memberships', { data: { code } })
const accountOf = (caller: Caller) => granted(caller.get('/api/account'))

export async function checkRoutes(office: Office): Promise<void> {
  await office.start()
  const options = { baseURL: office.url, extraHTTPHeaders: { origin: office.url } }
  const caller = async (): Promise<Caller> => Object.assign(await request.newContext(options), { id: '' })
  const [ann, bob, cy, visitor] = [await caller(), await caller(), await caller(), await caller()]
  try {
    await refused(signUp(visitor, 'eve'), 403, 'bad-setup-code')
    await refused(signUp(visitor, 'eve', '', { setupCode: '0000-0000-0000-0000' }), 403, 'bad-setup-code')
    const setupCode = ` ${setupCodeIn(office.log())?.toUpperCase()} `
    ann.id = (await granted(signUp(ann, 'ann', '', { setupCode }))).user.id
    await refused(signUp(visitor, 'eve', '', { setupCode }), 403, 'no-invitation')
    const first = await create(ann)
    bob.id = (await granted(signUp(bob, 'bob', await invite(ann, first)))).user.id
    const path = await create(bob)
    const scene = { ...office, ann, bob, cy, visitor, path }
    for (const part of [oneAccount, rights, photos, suspension, succession, endings, attempts]) await part(scene)
  } finally {
    for (const one of [ann, bob, cy, visitor]) await one.dispose()
  }
}

/** An invitation outlasts a failed attempt, and makes one account of three that are asked for at once. */
async function oneAccount({ ann, bob, cy, visitor, path }: Scene): Promise<void> {
  const code = await invite(bob, path)
  for (const wrong of [{ password: 'short' }, { email: 'ann@example.org' }, { role: 'admin' }])
    expect((await signUp(cy, 'cy', code, wrong)).ok()).toBe(false)
  const answers = await Promise.all(['cy1', 'cy2', 'cy3'].map((name) => signUp(cy, name, code)))
  expect(answers.map((answer) => answer.status()).sort()).toEqual([200, 403, 403])
  await refused(signUp(visitor, 'eve', code), 403, 'no-invitation')
  await refused(accept(ann, code), 403, 'no-invitation')
  await granted(accept(cy, code))
  cy.id = (await accountOf(cy)).user.id
  expect(await granted(ann.get('/api/users'))).toHaveLength(3)
}

async function rights({ ann, bob, cy, visitor, path }: Scene): Promise<void> {
  const ofAdmin = [
    ['post', 'password'],
    ['post', 'suspension'],
    ['delete', 'suspension'],
    ['post', 'successor'],
  ] as const
  const data = { password, user: bob.id, userId: cy.id, title: 'Taken' }
  for (const [method, route] of ofAdmin) {
    await refused(visitor[method](`/api/users/${cy.id}/${route}`, { data }), 401, 'no-login')
    await refused(bob[method](`/api/users/${cy.id}/${route}`, { data }), 403, 'not-admin')
    await refused(ann[method](`/api/users/unknown/${route}`, { data }), 404, 'not-found')
  }
  await refused(visitor.get('/api/users'), 401, 'no-login')
  await refused(bob.get('/api/users'), 403, 'not-admin')
  const ofOwner = [
    ['post', `${path}/title`],
    ['delete', path],
    ['delete', `${path}/people/${bob.id}`],
  ] as const
  for (const [method, route] of ofOwner) {
    await refused(visitor[method](route, { data }), 401, 'no-login')
    await refused(ann[method](route, { data }), 403, 'no-access')
    await refused(cy[method](route, { data }), 403, 'not-owner')
  }
  for (const route of ['admin/impersonate-user', 'admin/ban-user', 'update-user'])
    await refused(ann.post(`/api/auth/${route}`, { data }), 404, 'not-found')
  await refused(ann.post(`/api/users/${ann.id}/suspension`), 409, 'admin-stays')
  await refused(bob.delete(`${path}/people/${bob.id}`), 409, 'owner-stays')
  for (const value of [undefined, ' ', 7, 'x'.repeat(129)]) {
    await refused(ann.post(`/api/users/${bob.id}/password`, { data: { password: value } }), 400, 'bad-password')
    await refused(ann.post(`/api/users/${bob.id}/successor`, { data: { user: value } }), 400, 'bad-successor')
    await refused(bob.post(`${path}/title`, { data: { title: value } }), 400, 'bad-title')
  }
  await granted(bob.post(`${path}/title`, { data: { title: 'Renamed' } }))
  const entry = { id: basename(path), title: 'Renamed', secret: expect.any(String), owner: bob.id }
  expect((await accountOf(cy)).documents).toEqual([entry])
}

async function photos({ app, data, cy, path }: Scene): Promise<void> {
  for (const format of ['jpeg', 'png', 'webp']) {
    const { id } = await granted(cy.post(`${path}/photos`, { data: await phonePhoto(app, format) }))
    const response = await cy.get(`${path}/photos/${id}`)
    expect(response.headers()).toMatchObject({
      'content-type': `image/${format}`,
      'cache-control': 'no-store',
      'x-content-type-options': 'nosniff',
      'content-security-policy': expect.stringContaining('sandbox'),
    })
    await expectPictureAlone(app, await response.body())
  }
  const folder = join(data, 'photos', basename(path))
  for (const file of readdirSync(folder)) await expectPictureAlone(app, readFileSync(join(folder, file)))
  // This header of a frame claims 12,288 by 12,288 pixels.
  const huge = await phonePhoto(app)
  huge.write('30003000', huge.lastIndexOf('ffc00011', 'hex') + 5, 'hex')
  await refused(cy.post(`${path}/photos`, { data: huge }), 413, 'too-large')

  const { plain, upload } = await screenRecording(app)
  const { id } = await granted(cy.post(`${path}/photos`, { data: upload }))
  expect(plain.equals(await (await cy.get(`${path}/photos/${id}`)).body())).toBe(true)
  const tile = await (await cy.get(`${path}/photos/${id}_small`)).body()
  expect(await describePicture(app, tile)).toMatchObject({ format: 'webp', width: 400 })
  for (const length of [6, 13, 100])
    await refused(cy.post(`${path}/photos`, { data: upload.subarray(0, length) }), 415, 'not-a-photo')
}

async function suspension({ ann, bob, visitor, path }: Scene): Promise<void> {
  const code = await invite(bob, path)
  await granted(bob.post(`${path}/link`))
  await granted(ann.post(`/api/users/${bob.id}/suspension`))
  await refused(bob.post(`${path}/invitations`), 401, 'no-login')
  await refused(signUp(visitor, 'eve', code), 403, 'no-invitation')
  expect(await (await logIn(bob, 'bob')).text()).toContain('This account is suspended')
  await refused(ann.post(`/api/users/${ann.id}/successor`, { data: { user: bob.id } }), 400, 'bad-successor')
  await granted(ann.delete(`/api/users/${bob.id}/suspension`))
  await granted(logIn(bob, 'bob'))
  expect(await granted(bob.get(`${path}/sharing`))).toMatchObject({ ticket: null })
}

async function succession({ ann, bob, visitor, path }: Scene): Promise<void> {
  const code = await invite(bob, path)
  await granted(bob.post(`${path}/link`))
  await granted(ann.post(`/api/users/${bob.id}/successor`, { data: { user: ann.id } }))
  await refused(bob.delete(path), 403, 'not-owner')
  await refused(signUp(visitor, 'eve', code), 403, 'no-invitation')
  expect(await granted(ann.get(`${path}/sharing`))).toMatchObject({ ticket: null })
}

async function endings({ data, start, stop, ann, bob, cy, path }: Scene): Promise<void> {
  const id = basename(path)
  await granted(cy.delete(`${path}/people/${cy.id}`))
  expect(await accountOf(cy)).toMatchObject({ documents: [], ended: [id] })
  await granted(accept(cy, await invite(ann, path)))
  expect(await accountOf(cy)).toMatchObject({ documents: [{ id }], ended: [] })

  const code = await invite(ann, path)
  await granted(ann.delete(path))
  expect(await accountOf(bob)).toMatchObject({ documents: [], ended: [id] })
  expect(existsSync(join(data, 'photos', id))).toBe(false)
  await refused(accept(bob, code), 403, 'no-invitation')
  await refused(ann.get(`${path}/sharing`), 403, 'no-access')

  // A restore copies the photos of all backups, also those of a document that is newer than its archive.
  await stop('SIGTERM')
  for (const name of [id, 'newer']) mkdirSync(join(data, 'photos', name))
  await start()
  expect(readdirSync(join(data, 'photos'))).toEqual(['newer'])
}

/** Only the failed attempts of an address count. */
async function attempts({ ann, visitor }: Scene): Promise<void> {
  for (let count = 0; count < 21; count++) await granted(logIn(ann, 'ann'))
  const errors: string[] = []
  // The counter's minute may end once among these.
  for (let count = 0; count < 42; count++) errors.push((await (await logIn(visitor, 'no address')).json()).error)
  expect(errors).toContain('too-many-attempts')
}

export async function checkSettings({ app, data, url, start, log }: Office): Promise<void> {
  for (const ORIGIN of ['docs.example.org', 'https://a,b'])
    await expect(start('start', { ORIGIN })).rejects.toThrow('ORIGIN: expected one address')
  await expect(start('start', { DATA: `${data} ` })).rejects.toThrow('DATA: expected a folder without a space')
  expect(existsSync(`${data} `)).toBe(false)
  const file = join(app, '.env')
  try {
    writeFileSync(file, `\ufeffDATA=${data}`, 'utf16le')
    await expect(start()).rejects.toThrow('.env: expected a file in UTF-8')
    writeFileSync(file, `\ufeffPORT=overridden\r\n  # a comment\r\n  \r\nDATA=${data} \r\nHOST=\r\n`)
    await start('start', { DATA: undefined })
  } finally {
    rmSync(file)
  }
  expect(log()).toContain(`The data is in ${data}\n`)

  const [script] = /\/hashed\/.*?\.js/.exec(await (await fetch(url)).text()) ?? []
  const response = await fetch(url + script, { headers: { 'accept-encoding': 'gzip, deflate, br' } })
  expect(response.headers.get('content-encoding')).toBe('br')
  expect(response.headers.get('cache-control')).toContain('immutable')
  for (const path of ['/', '/sw.js', '/hashed/gone.js'])
    expect(String((await fetch(url + path)).headers.get('cache-control'))).not.toContain('immutable')
  expect(await response.text()).toBe(readFileSync(join(app, `dist/pages${script}`), 'utf8'))
  // A host may give all files one date, so neither that nor a tag made of it may confirm an old page.
  const { headers } = await fetch(url)
  expect([headers.get('etag'), headers.get('last-modified')]).toEqual([null, null])
}
