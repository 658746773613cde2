/** A link to this app, as a QR code and as text. */
import { encodeQR } from 'qr'
import { type ReactNode, useMemo } from 'react'

/** The light margin that scanners need, in modules of the code. */
const quietZone = 4

export function Invite({ label, fragment }: { label: string; fragment: string }): ReactNode {
  const link = `${location.origin}${location.pathname}#${fragment}`
  const code = useMemo(() => encodeURIComponent(encodeQR(link, 'svg', { border: quietZone, ecc: 'low' })), [link])
  return (
    <label className="invite">
      {label}
      <img src={`data:image/svg+xml,${code}`} alt="QR code" />
      <input readOnly value={link} onFocus={({ target }) => target.select()} />
    </label>
  )
}
