/** Reads QR codes with the camera. The decoder is large, so this file is loaded at the first scan. */
import { frameLoop, QRCamera, QRCanvas } from 'qr/dom.js'

/** A code has about 50 modules a side and may fill a quarter of the picture's height, so the usual 640 × 480 pixels are too few. */
const wanted = { facingMode: 'environment', width: { ideal: 1920 }, height: { ideal: 1080 } }

/**
 * Shows the camera in `video` and calls `found` with each new text, until `signal` aborts. Resolves when the camera runs.
 * Rejects with the error of `getUserMedia`.
 */
export async function scan(video: HTMLVideoElement, found: (text: string) => void, signal: AbortSignal): Promise<void> {
  const camera = new QRCamera(video, await navigator.mediaDevices.getUserMedia({ video: wanted }))
  if (signal.aborted) return camera.stop()
  const canvas = new QRCanvas({}, { cropToSquare: false })
  let last = ''
  const stopLoop = frameLoop(async () => {
    const text = await camera.readFrame(canvas, true)
    if (typeof text !== 'string' || text === last || signal.aborted) return
    last = text
    found(text)
  }, video)
  signal.addEventListener('abort', () => {
    stopLoop()
    camera.stop()
  })
}
