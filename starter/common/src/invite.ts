import { encodeQR } from 'qr'
import { meeting } from './room.ts'

/** Says how a phone joins. `code` is an SVG image for a `data:` URL, or null if a phone cannot use the invite link. */
export function invitePhone(link: string): { hint: string; code: string | null } {
  if (meeting.servers.length + meeting.relays.length === 0)
    return { hint: 'The invite link works only in other tabs of this browser.', code: null }
  if (['localhost', '127.0.0.1', '[::1]'].includes(location.hostname))
    return { hint: 'This address works only on this computer. For a phone, run: npm run lan', code: null }
  const code = encodeURIComponent(encodeQR(link, 'svg', { border: 4 }))
  return { hint: 'Scan the code. It gives full access to this room.', code }
}
