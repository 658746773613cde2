/** A directory's notes of orderly ends (S11). `leave()` resolves after the note is written. */
import type { NoteStore } from '../client/page/life/goodbye-note.js'
import type { Directory } from '../storage/lmdb/directory.js'
import { roomKeyOf } from '../storage/lmdb/identities.js'
import { keyPartOf, type Records } from '../storage/lmdb/records.js'

/** `room` is the local name. Rejects with a `StorageFault`. */
export async function notesIn(directory: Directory, room: string): Promise<NoteStore> {
  const prefix = [...roomKeyOf(room), 'ended']
  // A transaction, so that it comes after the last write of the life before.
  const found = await directory.transact(prefix, (records) => records.list<string>(prefix))
  // Without its note an end counts as a crash, and a note that stays is deleted by the next life.
  const write = (change: (records: Records) => void): void => void directory.transact(prefix, change).catch(() => {})
  return {
    put: (note) => write((records) => records.put([...prefix, keyPartOf(note)], note)),
    remove: (note) => write((records) => records.delete([...prefix, keyPartOf(note)])),
    watch(tell) {
      for (const { value } of found) tell(value, true)
      return () => {}
    },
  }
}
