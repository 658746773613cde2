/** Sends the edits of documents that no page shows. */
import type { Entry, Person } from '../server/shapes.ts'
import { readAccount } from './account.ts'
import { onNotes, readNote } from './notes.ts'
import { openDocument } from './room.ts'

/** How long one attempt may take, ms: enough for a merge, and still bearable at a logout. */
const sendMs = 20_000

const sending = new Map<string, Promise<void>>()

/** Sends each marked document whose last edit is at least `ageMs` old. A document that fails keeps its mark. */
export async function sendUnsent(ageMs: number): Promise<void> {
  for (const entry of readAccount()?.documents ?? []) {
    const [mark, user] = [readNote(`unsent/${entry.id}`), readAccount()?.user]
    if (!mark || !user || Math.abs(Date.now() - Number(mark)) < ageMs) continue
    if (!sending.has(entry.id)) sending.set(entry.id, send(entry, user))
    await sending.get(entry.id)
  }
}

async function send(entry: Entry, user: Person): Promise<void> {
  const open = new AbortController()
  const mark = readNote(`unsent/${entry.id}`)
  const stop = onNotes(() => (readNote(`unsent/${entry.id}`) !== mark || !readAccount()) && open.abort())
  setTimeout(() => open.abort(), sendMs)
  openDocument(entry, user, open.signal).catch(console.warn)
  await new Promise((resolve) => open.signal.addEventListener('abort', resolve))
  stop()
  sending.delete(entry.id)
}
