/** A text as a QR code in an image. */
import { encodeQR } from 'qr'

/** The light margin that scanners need, in modules of the code (ISO/IEC 18004). */
const quietZone = 4

/** The lowest error correction gives the largest modules, and a screen has no dirt to correct. */
export function showQrCode(image: HTMLImageElement, text: string): void {
  image.src = `data:image/svg+xml,${encodeURIComponent(encodeQR(text, 'svg', { border: quietZone, ecc: 'low' }))}`
}
