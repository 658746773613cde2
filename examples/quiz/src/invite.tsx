/** The invite link as a QR code. The bar has it as text. */
import { observeInviteLink } from 'comity/app'
import { useObservable, useRoom } from 'comity/react'
import { encodeQR } from 'qr'
import { type ReactNode, useMemo } from 'react'

/** The light margin that scanners need, in modules of the code. */
const quietZone = 4

export function Invite(): ReactNode {
  const link = useObservable(observeInviteLink(useRoom()))
  const code = useMemo(() => encodeURIComponent(encodeQR(link, 'svg', { border: quietZone, ecc: 'low' })), [link])
  return (
    <section className="card invite">
      <img src={`data:image/svg+xml,${code}`} alt="QR code of the link to this quiz" />
      <small>Scan to join</small>
    </section>
  )
}
