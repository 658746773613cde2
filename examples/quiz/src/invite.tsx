/** The link to this quiz, as a QR code and as text. */
import { encodeQR } from 'qr'
import { type ReactNode, useMemo } from 'react'

/** The light margin that scanners need, in modules of the code. */
const quietZone = 4

export function Invite(): ReactNode {
  const link = location.href
  const code = useMemo(() => encodeURIComponent(encodeQR(link, 'svg', { border: quietZone, ecc: 'low' })), [link])
  return (
    <section className="card invite">
      <img src={`data:image/svg+xml,${code}`} alt="QR code of the link to this quiz" />
      <label htmlFor="link">Scan to join, or send this link</label>
      <input id="link" readOnly value={link} onFocus={({ target }) => target.select()} />
    </section>
  )
}
