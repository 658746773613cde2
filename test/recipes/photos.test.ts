import { createHmac, randomBytes, randomUUID, timingSafeEqual } from 'node:crypto'
import * as fs from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Doc } from 'yjs'
import type { Guests } from '../../src/guests/index.js'
import { createParty } from '../../src/guests/test-party.js'
import { ComityProvider, GuestProvider } from '../../src/yjs/index.js'
import { isThorough } from '../thorough.js'
import { blockOf, evaluate, type Given, itRunsEveryBlock } from './harness.js'

const page = 'docs/reference/photos.md'
const block = (quote: string) => blockOf(page, quote)
const checks = () => evaluate<Given>(block('const formats'), {}, '{ photoBytes, imageType }')

/** The recipe's `pictureOf` with a canvas that gives back its input. `test/browser/photos.spec.ts` has a real one. */
async function copyingPictureOf() {
  const createImageBitmap = async (file: Blob) => ({ file, width: 1, height: 1, close() {} })
  class OffscreenCanvas {
    file?: Blob
    getContext = () => ({ drawImage: ({ file }: { file: Blob }) => Object.assign(this, { file }) })
    convertToBlob = () => this.file
  }
  return evaluate(block('function pictureOf'), { ...(await checks()), createImageBitmap, OffscreenCanvas }, 'pictureOf')
}

const fileOf = (start: string, size = 100) =>
  new Blob([Buffer.from(start, 'latin1'), randomBytes(size - start.length)], { type: 'text/html' })
const jpeg = (size?: number) => fileOf('\xff\xd8\xff', size)
const textOf = async (file?: Pick<Blob, 'arrayBuffer'>) =>
  file && Buffer.from(await file.arrayBuffer()).toString('base64')
const badFiles = [
  ['not-a-photo', new Blob(['<!doctype html><script>alert(1)</script>'], { type: 'image/png' })],
  ['not-a-photo', new Blob(['<svg xmlns="http://www.w3.org/2000/svg" onload="alert(1)"/>'], { type: 'image/svg+xml' })],
  ['not-a-photo', new Blob([])],
  ['too-large', jpeg(10_000_001)],
] as const

describe('on a server', () => {
  const origin = 'https://app.example.org'

  /** Ann is a member of the album `anns`, and Bob of `bobs`. Requests go to the route without a socket. */
  async function serve() {
    const folder = await fs.mkdtemp(join(tmpdir(), 'comity-photos-'))
    onTestFinished(() => fs.rm(folder, { recursive: true }))
    const clock = { Date: { now: vi.fn(() => 0) }, setInterval: vi.fn(), clearInterval: vi.fn() }
    const passes = await evaluate<{ sharePass(guests: Guests, album: string, signal: AbortSignal): void }>(
      block('function sharePass'),
      { createHmac, timingSafeEqual, key: randomBytes(32), ...clock },
      '{ sharePass, isValidPass }',
    )
    const disk = { writeFile: vi.fn(fs.writeFile), statfs: vi.fn(async () => ({ bavail: 1e6, bsize: 4096 })) }
    const accounts = {
      loginOf: async (request: Request) => request.headers.get('cookie'),
      isMember: async (album: string, user: string) => album === `${user}s`,
    }
    const { mkdir, readFile, rm } = fs
    const given = { ...(await checks()), ...passes, ...disk, ...accounts, mkdir, readFile, rm, folder, origin }
    const route = await evaluate<(request: Request) => Promise<Response>>(block('photoRoute'), given, 'photoRoute')
    const ask = (cookie: string, path: string, init: RequestInit = {}) =>
      route(new Request(origin + path, { headers: { cookie, origin }, ...init }))
    const doc = new Doc()
    const ann = await evaluate<{ uploadPhoto(file: Blob): Promise<void>; photoUrl(id: string, pass?: string): string }>(
      block('uploadPhoto'),
      { album: 'anns', doc, pictureOf: (file: Blob) => file, fetch: ask.bind(null, 'ann') },
      '{ uploadPhoto, photoUrl }',
    )
    const stored = () => fs.readdir(join(folder, 'anns'))
    const refusal = async (...asked: Parameters<typeof ask>) => {
      const response = await ask(...asked)
      return `${response.status} ${await response.text()}`
    }
    return { ...ann, ...passes, ask, refusal, clock, disk, stored, ids: doc.getArray<string>('photos') }
  }

  it.each([
    ['image/jpeg', jpeg(10_000_000)],
    ['image/png', fileOf('\x89PNG\r\n\x1a\n')],
    ['image/webp', fileOf('RIFF1234WEBP')],
    ['image/gif', fileOf('GIF89a<script>alert(1)</script>')],
  ])('an upload comes back whole as %s, with headers that forbid scripts', async (type, file) => {
    const { uploadPhoto, photoUrl, ask, ids } = await serve()
    await uploadPhoto(file)
    const response = await ask('ann', photoUrl(ids.get(0)))
    expect(await textOf(response)).toBe(await textOf(file))
    expect(Object.fromEntries(response.headers)).toMatchObject({
      'content-type': type,
      'x-content-type-options': 'nosniff',
      'content-security-policy': "default-src 'none'; sandbox",
    })
  })

  it('a bad file or a full disk is refused by name, and leaves no file and no id', async () => {
    const { uploadPhoto, refusal, disk, stored, ids } = await serve()
    await uploadPhoto(jpeg())

    for (const [reason, file] of badFiles) await expect(uploadPhoto(file)).rejects.toThrow(reason)
    const body = new ReadableStream({ pull: (stream) => stream.enqueue(new Uint8Array(1e6)) })
    const endless = { method: 'POST', body, duplex: 'half' }
    expect(await refusal('ann', '/photos/anns', endless)).toBe('413 too-large')
    disk.statfs.mockResolvedValueOnce({ bavail: 1_000, bsize: 4096 })
    await expect(uploadPhoto(jpeg())).rejects.toThrow('disk-full')
    disk.writeFile.mockImplementationOnce(async (file) => {
      await fs.writeFile(file, 'half')
      throw Object.assign(new Error('no space'), { code: 'ENOSPC' })
    })
    await expect(uploadPhoto(jpeg())).rejects.toThrow('disk-full')

    expect(ids.length).toBe(1)
    expect(await stored()).toEqual(ids.toArray())
  })

  it("only an album's members read and add its photos", async () => {
    const { uploadPhoto, photoUrl, refusal, ids } = await serve()
    await uploadPhoto(jpeg())
    const [id, post] = [ids.get(0), { method: 'POST', body: jpeg() }]

    expect(await refusal('', photoUrl(id))).toBe('401 no-login')
    expect(await refusal('', '/photos/anns', post)).toBe('401 no-login')
    expect(await refusal('bob', photoUrl(id))).toBe('403 no-access')
    expect(await refusal('bob', '/photos/anns', post)).toBe('403 no-access')
    expect(await refusal('bob', `/photos/bobs/${id}`)).toBe('404 not-found')
    expect(await refusal('bob', `/photos/bobs/..%2Fanns%2F${id}`)).toBe('404 not-found')
    const headers = { cookie: 'ann', origin: 'https://other.example.org' }
    expect(await refusal('ann', '/photos/anns', { ...post, headers })).toBe('403 other-origin')
  })

  it("a guest's pass reads one album, is renewed, and runs out after the ticket has ended", async () => {
    const { uploadPhoto, photoUrl, sharePass, ask, refusal, clock, ids } = await serve()
    const { member, guest, soon, network } = await createParty()
    const [{ guests }, closed] = [await member('server'), new AbortController()]
    await uploadPhoto(jpeg())
    sharePass(guests, 'anns', closed.signal)
    const ticket = await soon(guests.invite())
    let pass = ''
    const { table } = await guest(ticket)
    table.observe<string>('pass').subscribe((next) => {
      pass = next ?? pass
    })
    await network.settle()
    const [renew, every] = clock.setInterval.mock.calls[0] as [() => void, number]
    async function passMinutes(minutes: number): Promise<void> {
      for (let ms = 0; ms < minutes * 60_000; ms += every) {
        clock.Date.now.mockReturnValue(clock.Date.now() + every)
        renew()
        await network.advance(200)
      }
    }

    await passMinutes(60)
    expect((await ask('', photoUrl(ids.get(0), pass))).status).toBe(200)
    for (const wrong of [`9${pass}`, pass.slice(0, -1), 'ü'])
      expect(await refusal('', photoUrl(ids.get(0), wrong))).toBe('403 ended-pass')
    expect(await refusal('', `/photos/bobs/${ids.get(0)}?pass=${pass}`)).toBe('403 ended-pass')
    expect(await refusal('', `/photos/anns?pass=${pass}`, { method: 'POST', body: jpeg() })).toBe('401 no-login')

    await soon(guests.revoke(ticket))
    await passMinutes(15)
    expect(await refusal('', photoUrl(ids.get(0), pass))).toBe('403 ended-pass')
    closed.abort()
    expect(clock.clearInterval).toHaveBeenCalledOnce()
  })
})

describe('without a server', () => {
  /** Runs the recipe in the page of a member or of a guest. */
  async function openAlbum(own: Given) {
    const [doc, shown, showWarning] = [new Doc(), new Map<string, Blob>(), vi.fn()]
    const connect = await evaluate<(name: string, doc: Doc) => void>(
      block(own['visiting'] ? 'new GuestProvider' : 'new ComityProvider'),
      { ...own, ComityProvider, GuestProvider, showWarning },
      'connect',
    )
    connect('text', doc)
    const screen = { showPhoto: shown.set.bind(shown), hidePhoto: shown.delete.bind(shown), showWarning }
    const album = await evaluate<{ addPhoto(file: Blob): Promise<void>; photos: Map<string, Doc> }>(
      block('followIds'),
      { ...(await checks()), ...screen, Doc, doc, connect, pictureOf: await copyingPictureOf() },
      '{ addPhoto, photos }',
    )
    onTestFinished(() => {
      for (const one of [doc, ...album.photos.values()]) one.destroy()
    })
    return { ...album, shown, showWarning, ids: doc.getArray<string>('photos') }
  }

  it('twenty photos reach a guest after their author has left, and later changes follow', async () => {
    const { member, guest, soon, until } = await createParty()
    const [author, other] = [await member('ann'), await member('bob')]
    const [ann, bob] = [await openAlbum(author), await openAlbum(other)]
    const files = Array.from({ length: 20 }, () => jpeg(isThorough ? 2_000_000 : 20_000))
    for (const file of files) await ann.addPhoto(file)
    await until(() => bob.shown.size === 20, 120_000)
    await soon(author.room.leave())

    const { table } = await guest(await soon(other.guests.invite()))
    const client = await openAlbum({ visiting: table })
    await until(() => client.shown.size === 20, 120_000)
    for (const [i, file] of files.entries())
      expect(await textOf(client.shown.get(client.ids.get(i)))).toBe(await textOf(file))
    const first = bob.ids.get(0)
    expect(client.shown.get(first)?.type).toBe('image/jpeg')

    await bob.addPhoto(jpeg())
    await until(() => client.shown.size === 21)
    bob.ids.delete(0)
    await until(() => !client.shown.has(first))
    for (const { showWarning } of [ann, bob, client]) expect(showWarning.mock.calls).toEqual([])
  }, 300_000)

  it('a bad file is refused by name, and is not shown if another page has skipped the checks', async () => {
    const { member, until } = await createParty()
    const [ann, bob] = [await openAlbum(await member('ann')), await openAlbum(await member('bob'))]
    for (const [reason, file] of badFiles) await expect(ann.addPhoto(file)).rejects.toThrow(reason)
    expect(ann.ids.length).toBe(0)

    const id = randomUUID()
    ann.ids.push([id, 'x'.repeat(300), null as never])
    ann.photos.get(id)?.getMap().set('bytes', new TextEncoder().encode('<svg onload="alert(1)"/>'))
    await ann.addPhoto(jpeg())
    await until(() => bob.shown.size > 0 && bob.showWarning.mock.calls.length > 0)
    expect([...bob.shown.keys()]).toEqual([ann.ids.get(3)])
    expect(bob.showWarning.mock.calls).toEqual([[`not-a-photo: ${id}`]])

    ann.ids.push(Array(46).fill(id))
    await expect(ann.addPhoto(jpeg())).rejects.toThrow('too-many')
  })
})

itRunsEveryBlock(page)
