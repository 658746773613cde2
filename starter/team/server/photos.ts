/** Photos are files in the data folder. A document holds only their ids. */
import { randomUUID } from 'node:crypto'
import { mkdir, rm, statfs, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import express, { type Request, type Response } from 'express'
import { Refusal } from './refusals.ts'
import { dataFolder } from './settings.ts'

/** The largest photo, bytes: enough for a phone's camera. */
const photoBytes = 10_000_000
/** Photos leave so many bytes of the disk free, so that text and logins can still be stored. */
const reserveBytes = 200_000_000

/** The first bytes of each format, in hex. SVG is left out because it can hold scripts. */
const formats = { jpeg: /^ffd8ff/, png: /^89504e470d0a1a0a/, gif: /^47494638/, webp: /^52494646.{8}57454250/ }

const readBody = promisify(express.raw({ type: () => true, limit: photoBytes, inflate: false }))
const folderOf = (document: string): string => join(dataFolder, 'photos', document)

/** Stores the request's body, and returns its id. Refuses with `too-large`, `not-a-photo` or `disk-full`. */
export async function receivePhoto(document: string, request: Request, response: Response): Promise<string> {
  await readBody(request, response)
  const start = Buffer.isBuffer(request.body) ? request.body.toString('hex', 0, 12) : ''
  const format = Object.entries(formats).find(([, pattern]) => pattern.test(start))?.[0]
  if (!format) throw new Refusal('not-a-photo')
  const { bavail, bsize } = await statfs(dataFolder)
  if (bavail * bsize < reserveBytes) throw new Refusal('disk-full')

  const id = `${randomUUID()}-${format}`
  const file = join(folderOf(document), id)
  await mkdir(folderOf(document), { recursive: true })
  try {
    await writeFile(file, request.body, { flush: true })
  } catch (error) {
    await rm(file, { force: true })
    throw error
  }
  return id
}

/** Sends a photo so that no browser runs it, whatever follows its first bytes. Refuses with `not-found`. */
export function sendPhoto(document: string, id: string, response: Response): void {
  const format = /^[\da-f-]{36}-([a-z]+)$/.exec(id)?.[1]
  if (!format) throw new Refusal('not-found')
  const headers = {
    'Content-Type': `image/${format}`,
    'Content-Security-Policy': "default-src 'none'; sandbox",
    'Cache-Control': 'private, no-cache',
  }
  response.sendFile(id, { root: folderOf(document), headers })
}
