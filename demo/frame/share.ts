/** "Copy link": the address of this room for another tab or browser, and a QR code of it for a phone. */
import { encodeQR } from 'qr'
import { byId, setText } from './dom.js'

/** The light margin that scanners need, in modules of the code (ISO/IEC 18004). */
const quietZone = 4

export function connectShare(): void {
  byId('copy-link', HTMLButtonElement).addEventListener('click', () => shareLink(location.href))
  byId('share-close', HTMLButtonElement).addEventListener('click', () => byId('share', HTMLDialogElement).close())
}

/** Copies the link and shows it, with a code if a phone can use it. */
export function shareLink(link: string): void {
  const address = byId('share-address', HTMLInputElement)
  const code = byId('share-code', HTMLImageElement)
  // A phone can open the page by http, but its browser then has neither Web Locks nor WebCrypto, and `join` fails.
  const isForPhones = new URL(link).protocol === 'https:'
  address.value = link
  if (isForPhones) code.src = `data:image/svg+xml,${encodeURIComponent(codeOf(link))}`
  code.hidden = !isForPhones
  byId('share-scan', HTMLElement).hidden = !isForPhones
  byId('share-needs-https', HTMLElement).hidden = isForPhones
  byId('share', HTMLDialogElement).showModal()
  address.select()
  void copy(link)
}

/** Browsers may refuse: then the address is there, selected, to be copied by hand. */
async function copy(text: string): Promise<void> {
  const title = byId('share-title', HTMLElement)
  try {
    await navigator.clipboard.writeText(text)
    setText(title, 'Link copied')
  } catch {
    setText(title, 'Copy this link')
  }
}

function codeOf(text: string): string {
  return encodeQR(text, 'svg', { border: quietZone })
}
