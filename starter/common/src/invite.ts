import { encodeQR } from 'qr'
import { meeting } from './room.ts'

const hasSignaling = meeting.servers.length + meeting.relays.length > 0

/** True if a phone cannot join by this page's address, so the page shows no QR code. */
export const isLocal = !hasSignaling || ['localhost', '127.0.0.1', '[::1]'].includes(location.hostname)

/** Says where the invite link works. */
export function inviteHint(): string {
  if (!hasSignaling) return 'This link works only in other tabs of this browser.'
  if (isLocal) return 'Open this link in another browser. For a phone, run: npm run lan'
  return 'Scan the code or send the link. It gives full access to this room.'
}

/** The QR code of this page's address: an SVG image, encoded for a `data:` URL. */
export function inviteCode(): string {
  return encodeURIComponent(encodeQR(location.href, 'svg', { border: 4 }))
}

/** Copies this page's address. Resolves with the button's next label. */
export function copyInvite(): Promise<string> {
  return navigator.clipboard.writeText(location.href).then(
    () => 'Copied',
    () => 'Cannot copy',
  )
}
