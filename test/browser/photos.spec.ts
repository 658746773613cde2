/** examples/photos, where it needs a real canvas. */
import { join } from 'node:path'
import type { Page } from '@playwright/test'
import { buildSync } from 'esbuild'
import { root } from '../../scripts/tree.js'
import { expect, test } from './kit.js'

declare const { uploadPhoto }: typeof import('../../examples/photos/upload.js')
declare const { smallPictureOf }: typeof import('../../examples/photos/picture.js')

/** Opens a page in which the exports of that file of the example are global. */
async function openWith(page: Page, file: string): Promise<void> {
  const entryPoints = [join(root, 'examples/photos', file)]
  const { outputFiles } = buildSync({ entryPoints, bundle: true, write: false, globalName: 'example' })
  await page.goto('/test/browser/pages/storage.html')
  await page.addScriptTag({ content: `${outputFiles[0]?.text}Object.assign(window, example)` })
}

test("an upload has the upright picture alone, and a proxy's 413 reads as too large", async ({ page }) => {
  await openWith(page, 'upload.ts')
  // An Exif segment whose one tag turns the picture by a quarter, and then eight bytes of text.
  const exif = [...Buffer.from('ffe1002a4578696600004d4d002a00000008000101120003000000010006000000000000', 'hex')]
  const sent = await page.evaluate(async (exif) => {
    const canvas = new OffscreenCanvas(40, 20)
    canvas.getContext('2d')?.fillRect(0, 0, 40, 20)
    const plain = await canvas.convertToBlob({ type: 'image/jpeg' })
    let body = new Blob([plain.slice(0, 2), new Uint8Array(exif), 'position', plain.slice(2), 'a video clip'])
    window.fetch = async (_url, init) => {
      body = init?.body as Blob
      return new Response('<h1>Request Entity Too Large</h1>', { status: 413 })
    }
    const refusal = await uploadPhoto('album', body).catch(String)
    const { width, height } = await createImageBitmap(body)
    return { refusal, width, height, text: await body.text() }
  }, exif)
  expect(sent).toMatchObject({ refusal: expect.stringContaining('too-large'), width: 20, height: 40 })
  expect(sent.text).not.toMatch(/Exif|position|video clip/)
})

test('a picture for the room is scaled down until 50 fit into a version, also one of pure noise', async ({ page }) => {
  await openWith(page, 'picture.ts')
  const { before, after, width, corner } = await page.evaluate(async () => {
    const noise = new ImageData(1600, 1200)
    // The top rows stay transparent.
    for (let i = noise.data.length / 10; i < noise.data.length; i++)
      noise.data[i] = i % 4 < 3 ? Math.random() * 256 : 255
    const canvas = new OffscreenCanvas(noise.width, noise.height)
    const context = canvas.getContext('2d')
    context?.putImageData(noise, 0, 0)
    const file = await canvas.convertToBlob()
    const picture = await smallPictureOf(file)
    const image = await createImageBitmap(picture)
    context?.drawImage(image, 0, 0)
    const corner = [...(context?.getImageData(0, 0, 1, 1).data ?? [])]
    return { before: file.size, after: picture.size, width: image.width, corner }
  })
  expect(before).toBeGreaterThan(1_500_000)
  expect(50 * after).toBeLessThan(8 * 2 ** 20)
  expect(width).toBeGreaterThan(500)
  expect(corner).toEqual([255, 255, 255, 255])
})
