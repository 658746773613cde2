/** This browser's copies of documents: which have text that the server lacks, and how they are erased. */
import { type ComityError, forget } from 'comity'
import type { Account, Entry } from '../server/shapes.ts'
import { idsWith, readNote, writeNote } from './notes.ts'
import { erasePhotos } from './photo-cache.ts'
import { uploading } from './uploads.tsx'

/** How many seconds an erasure waits for the tabs to leave the room, which takes about 5 s without a connection. */
const eraseSeconds = 10

export function noteCopy({ id, secret, title }: Entry): void {
  if (!readNote(`room/${id}`)) writeNote(`missing/${id}`, 'true')
  // A copy without a title is from a build that marked no edits.
  if (readNote(`room/${id}`) && !readNote(`title/${id}`)) writeNote(`unsent/${id}`, '0')
  writeNote(`title/${id}`, title)
  writeNote(`room/${id}`, secret)
}

/** The documents of which only this browser has some text. `isLost`: the server's list lacks it, as after a restore. */
export function unsavedCopies(account: Account | null): { id: string; title: string; why: string; isLost: boolean }[] {
  return idsWith('title').flatMap((id) => {
    const isLost = account?.documents.every((entry) => entry.id !== id) ?? false
    const why =
      (isLost && 'Only on this device') ||
      (uploading.includes(id) && 'Uploading photos') ||
      (readNote(`unsent/${id}`) && 'Not sent yet') ||
      (readNote(`draft/${id}`) !== null && 'Has a draft') ||
      (readNote(`unmerged/${id}`) && 'Has two summaries')
    return why ? { id, title: readNote(`title/${id}`) ?? '', why, isLost } : []
  })
}

/** No page shows this copy from now on. Its erasure begins, and is repeated later if it fails. */
export function dropCopy(id: string): void {
  const secret = readNote(`room/${id}`)
  if (!secret) return
  writeNote(`erase/${id}`, secret)
  for (const kind of ['title', 'room', 'missing', 'unsent', 'draft', 'base', 'unmerged'] as const)
    writeNote(`${kind}/${id}`, null)
  eraseDropped(id).catch(console.warn)
}

export function dropAllCopies(): void {
  for (const id of idsWith('room')) dropCopy(id)
  caches.delete('photos').catch(console.warn)
}

/** Erases the room and the photos of a copy if it is dropped. Rejects if a tab keeps it open, or the disk fails. */
export async function eraseDropped(id: string, seconds: number = eraseSeconds): Promise<void> {
  const secret = readNote(`erase/${id}`)
  if (!secret) return
  try {
    await forget(id, { secret, acceptDataLoss: true })
  } catch (error) {
    if (seconds === 0 || (error as ComityError).code !== 'conflict') throw error
    await new Promise((resolve) => setTimeout(resolve, 1000))
    return eraseDropped(id, seconds - 1)
  }
  await erasePhotos(id)
  writeNote(`erase/${id}`, null)
}
