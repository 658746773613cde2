/** "Copy link": the address of this room for another tab or browser, and a QR code of it for a phone. */
import { byId, setText } from './dom.js'
import { hasServer } from './hosting.js'
import { showQrCode } from './qr-code.js'

export function connectShare(): void {
  byId('copy-link', HTMLButtonElement).addEventListener('click', () => shareLink(location.href))
  byId('share-close', HTMLButtonElement).addEventListener('click', () => byId('share', HTMLDialogElement).close())
}

/** Copies the link and shows it, with a code if a phone can use it. */
export function shareLink(link: string): void {
  const address = byId('share-address', HTMLInputElement)
  const code = byId('share-code', HTMLImageElement)
  // A phone can open the page by http, but its browser then has neither Web Locks nor WebCrypto, and `join` fails.
  const isForPhones = hasServer && new URL(link).protocol === 'https:'
  address.value = link
  if (isForPhones) showQrCode(code, link)
  code.hidden = !isForPhones
  byId('share-scan', HTMLElement).hidden = !isForPhones
  byId('share-needs-https', HTMLElement).hidden = isForPhones || !hasServer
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
