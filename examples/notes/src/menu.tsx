import { useRoom } from 'comity/react'
import type { ReactNode } from 'react'
import type { Tell } from './room'

export function Menu({ tell, onLogOut }: { tell: Tell; onLogOut: () => void }): ReactNode {
  const room = useRoom()

  function invite(): void {
    navigator.clipboard.writeText(location.href).then(
      () => tell('The link is copied. Each person who has it can read and write this note.'),
      () => tell('Copy the whole link from the address bar, and send it.'),
    )
  }

  async function backUp(): Promise<void> {
    // This browser's copy has the title and the text, and needs no other person online.
    const backup = await room.export({ consistency: 'local' })
    const link = Object.assign(document.createElement('a'), { download: 'note.comity' })
    link.href = URL.createObjectURL(new Blob([backup]))
    link.click()
    URL.revokeObjectURL(link.href)
  }

  function logOut(): void {
    if (confirm('This deletes the note from this browser. The other people keep their copies.')) onLogOut()
  }

  return (
    <div className="row">
      <button type="button" className="primary" onClick={invite}>
        Invite
      </button>
      <button type="button" onClick={() => backUp().catch(tell)}>
        Back up
      </button>
      <button type="button" onClick={logOut}>
        Log out
      </button>
    </div>
  )
}
