/** examples/photos, with a canvas that gives back its input. `test/browser/photos.spec.ts` has a real one. */
import { randomBytes, randomUUID } from 'node:crypto'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { Doc } from 'yjs'
import { Album, type AlbumPage } from '../../examples/photos/album.js'
import { imageType } from '../../examples/photos/picture.js'
import { photoUrl, uploadPhoto } from '../../examples/photos/upload.js'
import type { Guests, Visit } from '../../src/guests/index.js'
import { createParty } from '../../src/guests/test-party.js'
import type { Room } from '../../src/index.js'
import { LimitedStorage, planOffice } from '../../src/versions/test-office.js'
import { ComityProvider, GuestProvider } from '../../src/yjs/index.js'
import { isThorough } from '../thorough.js'

class CopyingCanvas {
  file?: Blob
  getContext = () => ({ fillRect() {}, drawImage: ({ file }: { file: Blob }) => Object.assign(this, { file }) })
  toBlob = (done: (file?: Blob) => void) => done(this.file)
}

beforeEach(() => {
  vi.stubGlobal('createImageBitmap', async (file: Blob) => ({ file, width: 1, height: 1, close() {} }))
  vi.stubGlobal('document', Object.assign(new EventTarget(), { createElement: () => new CopyingCanvas() }))
})
afterEach(() => void vi.unstubAllGlobals())

const fileOf = (start: string, size = 100) =>
  new Blob([Buffer.from(start, 'latin1'), randomBytes(size - start.length)], { type: 'text/html' })
const jpeg = (size?: number) => fileOf('\xff\xd8\xff', size)
const textOf = async (file?: Pick<Blob, 'arrayBuffer'>) =>
  file && Buffer.from(await file.arrayBuffer()).toString('base64')
const badFiles = [
  ['not-a-photo', new Blob(['<!doctype html><script>alert(1)</script>'], { type: 'image/png' })],
  ['not-a-photo', new Blob(['<svg xmlns="http://www.w3.org/2000/svg" onload="alert(1)"/>'], { type: 'image/svg+xml' })],
  ['not-a-photo', new Blob([])],
  ['too-large', jpeg(150_001)],
] as const

// `test/tools/team/refusals.ts` tests the routes themselves.
it('the page warns of closing until its server has answered an upload', async () => {
  const [fetch, file, addEventListener, removeEventListener] = [vi.fn(), jpeg(), vi.fn(), vi.fn()]
  for (const [name, value] of Object.entries({ fetch, addEventListener, removeEventListener }))
    vi.stubGlobal(name, value)
  fetch.mockResolvedValueOnce(Response.json({ error: 'disk-full' }, { status: 507 }))
  await expect(uploadPhoto('anns', file)).rejects.toThrow('disk-full')
  fetch.mockResolvedValueOnce(Response.json({ id: 'first' }))
  const uploaded = uploadPhoto('anns', file)
  expect([addEventListener.mock.calls.length, removeEventListener.mock.calls.length]).toEqual([2, 1])
  await uploaded

  expect(fetch).toHaveBeenLastCalledWith('/api/documents/anns/photos', { method: 'POST', body: file })
  expect(removeEventListener.mock.calls).toEqual(addEventListener.mock.calls)
  expect(photoUrl('anns', '../first')).toBe('/api/documents/anns/photos/..%2Ffirst')
  expect(photoUrl('anns', 'first', '1.ab')).toBe('/api/documents/anns/photos/first?signature=1.ab')
})

it.each([
  ['image/jpeg', '\xff\xd8\xff'],
  ['image/png', '\x89PNG\r\n\x1a\n'],
  ['image/webp', 'RIFF1234WEBP'],
  ['image/gif', 'GIF89a'],
])('the check knows %s by its first bytes', (type, start) => {
  expect(imageType(Buffer.from(start, 'latin1'))).toBe(type)
})

describe('without a server', () => {
  function openWith(connect: AlbumPage['connect']) {
    const [doc, shown, showWarning] = [new Doc(), new Map<string, Blob>(), vi.fn()]
    connect('text', doc).on('error', showWarning)
    const screen = { showPhoto: shown.set.bind(shown), hidePhoto: shown.delete.bind(shown), showWarning }
    const album = new Album(doc, { connect, ...screen })
    onTestFinished(() => {
      for (const one of [doc, ...album.photos.values()]) one.destroy()
    })
    return Object.assign(album, { shown, showWarning })
  }

  const visitAlbum = (visiting: Visit) => openWith((name, photo) => new GuestProvider(visiting, name, photo))

  function openAlbum({ room, guests }: { room: Room; guests?: Pick<Guests, 'shareDocument'> }) {
    return openWith((name, photo) => {
      const provider = new ComityProvider(room, name, photo)
      guests?.shareDocument(name, provider)
      return provider
    })
  }

  it('twenty photos reach a guest after their author has left, and later changes follow', async () => {
    const { member, guest, soon, until } = await createParty()
    const [author, other] = [await member('ann'), await member('bob')]
    const [ann, bob] = [openAlbum(author), openAlbum(other)]
    const files = Array.from({ length: 20 }, () => jpeg(isThorough ? 150_000 : 20_000))
    for (const file of files) await ann.add(file)
    await until(() => bob.shown.size === 20, 120_000)
    await soon(author.room.leave())

    const { table } = await guest(await soon(other.guests.invite()))
    const client = visitAlbum(table)
    await until(() => client.shown.size === 20, 120_000)
    for (const [i, file] of files.entries())
      expect(await textOf(client.shown.get(client.ids.get(i)))).toBe(await textOf(file))
    const first = bob.ids.get(0)
    expect(client.shown.get(first)?.type).toBe('image/jpeg')

    await bob.add(jpeg())
    await until(() => client.shown.size === 21)
    bob.ids.delete(0)
    await until(() => !client.shown.has(first))
    for (const { showWarning } of [ann, bob, client]) expect(showWarning.mock.calls).toEqual([])
  }, 300_000)

  it('a version has a full album of the largest pictures', async () => {
    const { enter, done } = await planOffice(new LimitedStorage())
    const { room, versions, list } = await enter('ann')
    const album = openAlbum({ room })
    for (let count = 0; count < 50; count++) await album.add(jpeg(150_000))
    const id = await done(versions.save())
    expect((await list()).find((version) => version.id === id)?.bytes).toBeGreaterThan(50 * 150_000)
  }, 300_000)

  it('a bad file is refused by name, and is not shown if another page has skipped the checks', async () => {
    const { member, until } = await createParty()
    const [ann, bob] = [openAlbum(await member('ann')), openAlbum(await member('bob'))]
    for (const [reason, file] of badFiles) await expect(ann.add(file)).rejects.toThrow(reason)
    expect(ann.ids.length).toBe(0)

    const id = randomUUID()
    ann.ids.push([id, 'x'.repeat(300), null as never])
    ann.photos.get(id)?.getMap().set('bytes', new TextEncoder().encode('<svg onload="alert(1)"/>'))
    await ann.add(jpeg())
    await until(() => bob.shown.size > 0 && bob.showWarning.mock.calls.length > 0)
    expect([...bob.shown.keys()]).toEqual([ann.ids.get(3)])
    expect(bob.showWarning.mock.calls).toEqual([[`not-a-photo: ${id}`]])

    ann.ids.push(Array(46).fill(id))
    await expect(ann.add(jpeg())).rejects.toThrow('too-many')
  })
})
