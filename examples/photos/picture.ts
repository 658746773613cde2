/** Turns a person's file into a picture that is safe to share. */

const formats = { jpeg: /^ffd8ff/, png: /^89504e470d0a1a0a/, gif: /^47494638/, webp: /^52494646.{8}57454250/ }

/** The most bytes of a photo in a room. An album of 50 then fits into a version, which has at most 8 MiB by default. */
const smallBytesMax = 150_000

/**
 * Tells an image's type from its first bytes, since a file's name and type come from its sender. SVG and HTML count as
 * no image, because their scripts would run with your users' logins.
 */
export function imageType(bytes: Uint8Array): string | undefined {
  const start = Array.from(bytes.subarray(0, 12), (byte) => byte.toString(16).padStart(2, '0')).join('')
  const found = Object.entries(formats).find(([, pattern]) => pattern.test(start))
  return found && `image/${found[0]}`
}

/**
 * Draws the picture anew, upright and at most `side` pixels wide or high. That drops the GPS position and any video
 * clip of a phone's file. An animation keeps its first frame.
 */
export async function pictureOf(file: Blob, side = 4096, format?: 'image/jpeg'): Promise<Blob> {
  const type = imageType(new Uint8Array(await file.slice(0, 12).arrayBuffer()))
  const image = type && (await createImageBitmap(file).catch(() => null))
  if (!image) throw new TypeError('not-a-photo: expected JPEG, PNG, GIF or WebP')
  const scale = Math.min(1, side / Math.max(image.width, image.height))
  const size = { width: Math.ceil(image.width * scale), height: Math.ceil(image.height * scale) }
  const canvas = Object.assign(document.createElement('canvas'), size)
  const context = canvas.getContext('2d')
  // JPEG would make transparent parts black.
  if (format && context) Object.assign(context, { fillStyle: 'white' }).fillRect(0, 0, canvas.width, canvas.height)
  context?.drawImage(image, 0, 0, canvas.width, canvas.height)
  image.close()
  const picture = await new Promise<Blob | null>((done) => canvas.toBlob(done, format ?? type, format ? 0.7 : 0.9))
  if (!picture) throw new RangeError('this browser cannot draw so large a picture')
  return picture
}

/** Scales the picture down until it is small enough to lie in a room. */
export async function smallPictureOf(file: Blob): Promise<Blob> {
  for (let side = 1600; side > 200; side *= 0.8) {
    const picture = await pictureOf(file, side, 'image/jpeg')
    if (picture.size <= smallBytesMax) return picture
  }
  throw new RangeError('too-large: a photo has at most 150 KB')
}
