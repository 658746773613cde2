/** Photos are files in the data folder. A document holds only their ids. */
import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readFile, rename, rm, statfs, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import express, { type Request, type Response } from 'express'
import sharp from 'sharp'
import { framesOf } from './gif.ts'
import { Refusal } from './refusals.ts'
import { dataFolder } from './settings.ts'
import { takeTurns } from './turns.ts'

/** The largest photo, bytes: enough for a phone's camera. */
const photoBytes = 10_000_000
/** The most pixels of a photo, with all frames of a WebP. A small file with more could fill the memory. */
const photoPixels = 120_000_000
/** The size of a photo's small copy, pixels: twice that of a tile, for dense screens. */
const tile = { width: 400, height: 300, withoutEnlargement: true }
/** Photos leave so many bytes of the disk free, so that text and logins can still be stored. */
const reserveBytes = 200_000_000

/** The first bytes of each format, in hex. SVG is left out because it can hold scripts. */
const formats = { jpeg: /^ffd8ff/, png: /^89504e470d0a1a0a/, gif: /^47494638/, webp: /^52494646.{8}57454250/ }

const readBody = promisify(express.raw({ type: () => true, limit: photoBytes, inflate: false }))
const folderOf = (document: string): string => join(dataFolder, 'photos', document)
// Windows cannot erase a file that this cache keeps open.
sharp.cache(false)
/** One photo is decoded at a time, which leaves Node's other threads to the disk. */
const inTurn = takeTurns()

/** Returns the picture in the request's body. Refuses with `too-large` or `not-a-photo`. */
export async function receivePhoto(request: Request, response: Response): Promise<Buffer> {
  await readBody(request, response)
  return pictureOf(Buffer.isBuffer(request.body) ? request.body : Buffer.alloc(0))
}

/** Returns the photo's id. Refuses with `disk-full`. */
export async function storePhoto(document: string, picture: Buffer): Promise<string> {
  const id = `${randomUUID()}-${formatOf(picture)}`
  await mkdir(folderOf(document), { recursive: true })
  await writeWhole(join(folderOf(document), `${id}.picture`), picture)
  return id
}

/** Sends a photo so that no browser runs it. `name` is its id, with `_small` for a tile. Refuses with `not-found`. */
export async function sendPhoto(document: string, name: string, response: Response): Promise<void> {
  const [, id, format, small] = /^([\da-f-]{36}-([a-z]+))(_small)?$/.exec(name) ?? []
  if (!id) throw new Refusal('not-found')
  // A file without the ending is an upload that an earlier build has stored with its metadata.
  const upload = join(folderOf(document), id)
  if (existsSync(upload) && !existsSync(`${upload}.picture`))
    await writeWhole(`${upload}.picture`, await pictureOf(await readFile(upload)))
  const isSmall = small && (existsSync(`${upload}.small`) || (await writeTile(upload).catch(() => false)))
  const type = `image/${isSmall ? 'webp' : format}`
  const headers = { 'Content-Type': type, 'Content-Security-Policy': "default-src 'none'; sandbox" }
  response.sendFile(`${id}.${isSmall ? 'small' : 'picture'}`, { root: folderOf(document), headers })
}

async function writeTile(upload: string): Promise<true> {
  const image = sharp(`${upload}.picture`).resize(tile).webp()
  await writeWhole(`${upload}.small`, await inTurn(() => image.toBuffer()))
  return true
}

export function erasePhotos(document: string): Promise<void> {
  return rm(folderOf(document), { recursive: true, force: true, maxRetries: 3 })
}

function formatOf(bytes: Buffer): keyof typeof formats {
  const found = Object.entries(formats).find(([, pattern]) => pattern.test(bytes.toString('hex', 0, 12)))
  if (!found) throw new Refusal('not-a-photo')
  return found[0] as keyof typeof formats
}

/** Encodes the pixels again, upright. That leaves out the GPS position, all other metadata, and an appended clip. */
function pictureOf(upload: Buffer): Promise<Buffer> {
  const format = formatOf(upload)
  // Encoding a screen recording would hold up all uploads.
  const isGif = format === 'gif'
  // Some phones write files with small faults, which browsers show all the same.
  const image = sharp(upload, { autoOrient: true, animated: !isGif, failOn: 'none', limitInputPixels: photoPixels })
  const encode = (): Promise<Buffer> => image.toFormat(format, format === 'png' ? {} : { quality: 90 }).toBuffer()
  return (isGif ? image.metadata().then(() => framesOf(upload)) : inTurn(encode)).catch((cause) => {
    throw new Refusal(cause.message.includes('pixel limit') ? 'too-large' : 'not-a-photo', { cause })
  })
}

async function writeWhole(file: string, bytes: Buffer): Promise<void> {
  const { bavail, bsize } = await statfs(dataFolder)
  if (bavail * bsize < reserveBytes) throw new Refusal('disk-full')
  const partial = `${file}.${randomUUID()}`
  try {
    await writeFile(partial, bytes, { flush: true })
    await rename(partial, file)
  } finally {
    await rm(partial, { force: true })
  }
}
