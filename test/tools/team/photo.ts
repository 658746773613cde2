/** A photo as a phone takes it, made and read with the app's own image library. */
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { expect } from '../desk.js'

const sharpOf = (app: string) => createRequire(join(app, 'package.json'))('sharp')

/** Its pixels lie on their side, 60 wide and 40 high. It has a GPS position and an appended clip. */
export async function phonePhoto(app: string, format = 'jpeg'): Promise<Buffer> {
  const image = sharpOf(app)({ create: { width: 60, height: 40, channels: 3, background: 'teal' } })
    .withExif({ IFD3: { GPSLatitudeRef: 'N', GPSLatitude: '51/1 30/1 0/1', GPSMapDatum: 'private place' } })
    .withMetadata({ orientation: 6 })
  const picture: Buffer = await image.toFormat(format).toBuffer()
  expect(picture.includes('private place')).toBe(true)
  return Buffer.concat([picture, Buffer.from('ftypmp42 private clip')])
}

/** Fails unless these bytes are the upright picture of `phonePhoto`, and nothing else. */
export async function expectPictureAlone(app: string, bytes: Buffer): Promise<void> {
  const { width, height, exif } = await sharpOf(app)(bytes).metadata()
  expect({ width, height, exif }).toEqual({ width: 40, height: 60, exif: undefined })
  expect(bytes.includes('private')).toBe(false)
}

/** A GIF of 100 frames with 2 megapixels each, and the same with a comment and an appended clip. */
export async function screenRecording(app: string): Promise<{ plain: Buffer; upload: Buffer }> {
  const still: Buffer = await sharpOf(app)({ create: { width: 1920, height: 1080, channels: 3, background: 'teal' } })
    .gif()
    .toBuffer()
  const first = still.indexOf('21f904', 0, 'hex')
  const loop = Buffer.from('\x21\xff\x0bNETSCAPE2.0\x03\x01\0\0\0', 'latin1')
  const parts = [still.subarray(0, first), loop, ...Array<Buffer>(100).fill(still.subarray(first, -1))]
  const endingWith = (end: string): Buffer => Buffer.concat([...parts, Buffer.from(end, 'latin1')])
  return { plain: endingWith(';'), upload: endingWith('\x21\xfe\x07private\0;private clip') }
}

export function describePicture(app: string, bytes: Buffer): Promise<{ format: string; width: number }> {
  return sharpOf(app)(bytes).metadata()
}
