/** A note as a file, which is not encrypted. */
import { InvalidExportError, type Room } from 'comity'
import type { ListedRoom, Rooms } from 'comity/app'

/** Downloads this browser's copy of the note, so it needs no connection. */
export async function backUp(room: Room): Promise<void> {
  const backup = await room.export({ consistency: 'local' })
  const link = Object.assign(document.createElement('a'), { download: 'note.comity' })
  link.href = URL.createObjectURL(new Blob([backup]))
  link.click()
  URL.revokeObjectURL(link.href)
}

/** Makes a new note from the file, since a merge into the old one would not bring back deleted text. */
export async function restore(notes: Rooms, backup: Blob): Promise<ListedRoom> {
  const note = await notes.create()
  const room = await notes.open(note.invite, { askName: false })
  try {
    await room.import(await backup.arrayBuffer()).finally(() => room.leave())
    return note
  } catch (error) {
    await notes.remove(note.invite, { acceptDataLoss: true })
    const isDamaged = error instanceof InvalidExportError && error.reason !== 'newer-format'
    throw isDamaged ? new Error('this file is damaged, or no backup of a note') : error
  }
}
