/** The app's records in SQLite: documents, their members and invitations. A document's content is in its room. */
import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import Database from 'better-sqlite3'
import { Refusal } from './refusals.ts'
import { dataFolder } from './settings.ts'
import type { Entry, Person } from './shapes.ts'

export interface DocumentRecord extends Entry {
  /** The signaling server knows a private room by two addresses: one for members, and one for guests. */
  address: string
  guestAddress: string
  ticket: string | null
}

/** How long an invitation works, ms: a week, so that a forgotten mail does not stay a way in. */
const invitationMs = 7 * 86_400_000

export const database = new Database(join(dataFolder, 'app.sqlite'))
database.exec(`
  PRAGMA journal_mode = WAL;
  PRAGMA synchronous = FULL;
  CREATE TABLE IF NOT EXISTS documents (
    id TEXT PRIMARY KEY, title TEXT NOT NULL, secret TEXT NOT NULL, owner TEXT NOT NULL,
    address TEXT NOT NULL UNIQUE, guestAddress TEXT NOT NULL UNIQUE, ticket TEXT
  );
  CREATE TABLE IF NOT EXISTS members (
    document TEXT NOT NULL, user TEXT NOT NULL, isBarred INTEGER NOT NULL DEFAULT 0, PRIMARY KEY (document, user)
  );
  CREATE INDEX IF NOT EXISTS membersByUser ON members (user);
  CREATE TABLE IF NOT EXISTS invitations (code TEXT PRIMARY KEY, document TEXT NOT NULL, expires INTEGER NOT NULL);
`)

const run = (sql: string, ...values: unknown[]) => void database.prepare(sql).run(...values)
const all = <T>(sql: string, ...values: unknown[]) => database.prepare<unknown[], T>(sql).all(...values)

export function findDocument(column: 'id' | 'address' | 'guestAddress', value: string): DocumentRecord | undefined {
  return all<DocumentRecord>(`SELECT * FROM documents WHERE ${column} = ?`, value)[0]
}

/** The newest first. */
export function documentsOf(user: string): Entry[] {
  return all(
    `SELECT id, title, secret, owner FROM documents JOIN members ON document = id
     WHERE user = ? AND NOT isBarred ORDER BY documents.rowid DESC`,
    user,
  )
}

export const addDocument = database.transaction((record: DocumentRecord) => {
  run('INSERT INTO documents VALUES (:id, :title, :secret, :owner, :address, :guestAddress, :ticket)', record)
  run('INSERT INTO members (document, user) VALUES (?, ?)', record.id, record.owner)
})

/** Changes the ticket only if it is still `from`, since two requests may overlap. */
export function swapTicket(document: string, from: string | null, to: string | null): void {
  run('UPDATE documents SET ticket = ? WHERE id = ? AND ticket IS ?', to, document, from)
}

export function hasUsers(): boolean {
  return all('SELECT 1 FROM user LIMIT 1').length > 0
}

export function isMember(document: string, user: string): boolean {
  return all('SELECT 1 FROM members WHERE document = ? AND user = ? AND NOT isBarred', document, user).length > 0
}

/** Includes barred members, so that the owner can repeat a removal that has failed. */
export function peopleOf(document: string): Person[] {
  return all(
    'SELECT id, name, email FROM members JOIN user ON id = members.user WHERE document = ? ORDER BY members.rowid',
    document,
  )
}

/** Keeps a member out. The document's open invitations end too, since that person may have seen one. */
export const barMember = database.transaction((document: string, user: string) => {
  run('UPDATE members SET isBarred = 1 WHERE document = ? AND user = ?', document, user)
  run('DELETE FROM invitations WHERE document = ?', document)
})

export function deleteMember(document: string, user: string): void {
  run('DELETE FROM members WHERE document = ? AND user = ? AND isBarred', document, user)
}

/** Returns the code for an invitation link. */
export function addInvitation(document: string): string {
  const code = randomUUID()
  run('DELETE FROM invitations WHERE expires <= ?', Date.now())
  run('INSERT INTO invitations VALUES (?, ?, ?)', code, document, Date.now() + invitationMs)
  return code
}

/** The id of the document that a valid invitation opens. */
export function invitedTo(code: string): string | undefined {
  const sql = 'SELECT document FROM invitations WHERE code = ? AND expires > ?'
  return all<{ document: string }>(sql, code, Date.now())[0]?.document
}

/** Returns the document's id. A member that tries the link does not use it up. Refuses with `no-invitation`. */
export const acceptInvitation = database.transaction((code: string, user: string): string => {
  const document = invitedTo(code)
  if (!document) throw new Refusal('no-invitation')
  if (isMember(document, user)) return document
  run('DELETE FROM invitations WHERE code = ?', code)
  run('INSERT OR REPLACE INTO members (document, user) VALUES (?, ?)', document, user)
  return document
})
