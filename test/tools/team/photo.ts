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
