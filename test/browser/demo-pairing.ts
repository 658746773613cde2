/** What a person does in the demo's dialog "Pair a device". */
import { writeFile } from 'node:fs/promises'
import { expect, type Page } from '@playwright/test'

/** Longer than the 20 s after which the dialog gives up, ms. */
const stepWithin = 40_000

export function expectStep(page: Page, title: string): Promise<void> {
  return expect(page.getByTestId('pairing-title')).toHaveText(title, { timeout: stepWithin })
}

/** Waits for the step with this title, and returns the text of its code. */
export async function shownCode(page: Page, title: 'Pair a device' | 'Show this answer'): Promise<string> {
  await expectStep(page, title)
  return page.getByTestId('pairing-own').inputValue()
}

/** Presses "Pair a device", and returns the invitation's link. */
export async function invite(page: Page): Promise<string> {
  await page.getByTestId('pair').click()
  return shownCode(page, 'Pair a device')
}

/** Opens the link, as a phone's camera does, and returns the answer. */
export async function openInvitation(page: Page, link: string): Promise<string> {
  await page.goto(link)
  return shownCode(page, 'Show this answer')
}

export function paste(page: Page, text: string): Promise<void> {
  return page.getByTestId('pairing-other').fill(text)
}

/** Waits until each page says that it is paired, and closes its dialog. */
export async function expectPaired(...pages: Page[]): Promise<void> {
  for (const page of pages) {
    await expectStep(page, 'Paired')
    await page.getByTestId('pairing-close').click()
  }
}

export async function pair(host: Page, guest: Page): Promise<void> {
  await paste(host, await openInvitation(guest, await invite(host)))
  await expectPaired(host, guest)
}

/** The picture of a laptop's camera, pixels. */
const picture = { width: 1280, height: 720 }
/** How far the screen is turned in each frame, radians: a hand is never still. */
const angles = [0.15, 0.12, 0.17]

/**
 * Writes a video for Chromium's `--use-file-for-fake-video-capture`: the page's screen, as a hand holds it in front of a
 * camera. It is turned, blurred and low in contrast, and the QR code with its margin fills a quarter of the height.
 */
export async function film(page: Page, file: string): Promise<void> {
  const screen = (await page.screenshot()).toString('base64')
  const box = await page.getByTestId('pairing-code').boundingBox()
  if (!box) throw new Error('the page shows no QR code')
  const frames = await page.evaluate(
    async ({ screen, box, angles, width, height }) => {
      const image = await createImageBitmap(new Blob([Uint8Array.from(atob(screen), (one) => one.charCodeAt(0))]))
      const scale = height / 4 / Math.min(box.width, box.height)
      return angles.map((angle) => {
        const context = new OffscreenCanvas(width, height).getContext('2d') as OffscreenCanvasRenderingContext2D
        context.filter = 'blur(0.8px) contrast(0.6)'
        context.translate(width * 0.55, height / 2)
        context.rotate(angle)
        context.scale(scale, scale)
        context.drawImage(image, -box.x - box.width / 2, -box.y - box.height / 2, innerWidth, innerHeight)
        const green = context.getImageData(0, 0, width, height).data.filter((_, i) => i % 4 === 1)
        return btoa(Array.from(green, (value) => String.fromCharCode(value)).join(''))
      })
    },
    { screen, box, angles, ...picture },
  )
  const head = Buffer.from(`YUV4MPEG2 W${picture.width} H${picture.height} F10:1 Ip A1:1 C420jpeg\n`)
  const grey = Buffer.alloc((picture.width * picture.height) / 2, 128)
  await writeFile(file, [head, ...frames.flatMap((luma) => ['FRAME\n', Buffer.from(luma, 'base64'), grey])])
}
