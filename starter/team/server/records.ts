/** The app's records in SQLite: documents, their members and invitations. A document's content is in its room. */
import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import Database from 'better-sqlite3'
import { Refusal } from './refusals.ts'
import { dataFolder } from './settings.ts'
import type { EndedLogin, Entry, ListedUser, Member, Person } from './shapes.ts'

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
  CREATE TABLE IF NOT EXISTS signUps (code TEXT PRIMARY KEY, user TEXT NOT NULL);
  CREATE TABLE IF NOT EXISTS endings (user TEXT NOT NULL, document TEXT NOT NULL, PRIMARY KEY (user, document));
`)

const run = (sql: string, ...values: unknown[]) => void database.prepare(sql).run(...values)
const all = <T>(sql: string, ...values: unknown[]) => database.prepare<unknown[], T>(sql).all(...values)

export function findDocument(column: 'id' | 'address' | 'guestAddress', value: string): DocumentRecord | undefined {
  return all<DocumentRecord>(`SELECT * FROM documents WHERE ${column} = ?`, value)[0]
}

/** The newest first. */
export function documentsOf(user: string): DocumentRecord[] {
  return all(
    `SELECT documents.* FROM documents JOIN members ON document = id
     WHERE user = ? AND NOT isBarred ORDER BY documents.rowid DESC`,
    user,
  )
}

export const addDocument = database.transaction((record: DocumentRecord) => {
  run('INSERT INTO documents VALUES (:id, :title, :secret, :owner, :address, :guestAddress, :ticket)', record)
  run('INSERT INTO members (document, user) VALUES (?, ?)', record.id, record.owner)
})

export function renameDocument(document: string, title: string): void {
  run('UPDATE documents SET title = ? WHERE id = ?', title, document)
}

/** The old owner stays a member. */
export const passDocuments = database.transaction((from: string, to: string) => {
  for (const { id } of documentsOf(from).filter(({ owner }) => owner === from)) {
    run('UPDATE documents SET owner = ? WHERE id = ?', to, id)
    addMember(id, to)
  }
})

/** Ends all access. The record stays without an owner until the room and the photos are erased. */
export const beginDeletion = database.transaction((document: string) => {
  for (const { id } of peopleOf(document)) barMember(document, id)
  run('DELETE FROM members WHERE document = ?', document)
  run("UPDATE documents SET owner = '', ticket = NULL WHERE id = ?", document)
})

export function begunDeletions(): DocumentRecord[] {
  return all("SELECT * FROM documents WHERE owner = ''")
}

export function finishDeletion(document: string): void {
  run('DELETE FROM documents WHERE id = ?', document)
}

export function deletedDocuments(): { id: string }[] {
  return all('SELECT document AS id FROM endings EXCEPT SELECT id FROM documents')
}

/** The ids of the documents whose copies this user's browsers have to erase. */
export function endingsOf(user: string): string[] {
  return all<{ id: string }>('SELECT document AS id FROM endings WHERE user = ?', user).map(({ id }) => id)
}

/** Changes the ticket only if it is still `from`, since two requests may overlap. */
export function swapTicket(document: string, from: string | null, to: string | null): void {
  run('UPDATE documents SET ticket = ? WHERE id = ? AND ticket IS ?', to, document, from)
}

export function hasUsers(): boolean {
  return all('SELECT 1 FROM user LIMIT 1').length > 0
}

/** Makes the oldest account the administrator, unless there is one. */
export function appointFirstUser(): void {
  if (all("SELECT 1 FROM user WHERE role = 'admin'").length > 0) return
  run("UPDATE user SET role = 'admin' WHERE rowid = (SELECT min(rowid) FROM user)")
}

export function allUsers(): ListedUser[] {
  return all<Person & { banned: number | null; owned: number }>(
    'SELECT id, name, email, banned, (SELECT count(*) FROM documents WHERE owner = user.id) AS owned FROM user ORDER BY name',
  ).map(({ banned, ...user }) => ({ ...user, isSuspended: Boolean(banned) }))
}

/** `since` is the start of the ended login, ms since 1970. */
export function causeOfEnd(user: string, since: number): EndedLogin['cause'] {
  if (all('SELECT 1 FROM user WHERE id = ? AND banned', user).length > 0) return 'suspension'
  const passwords = all<{ updatedAt: string }>('SELECT updatedAt FROM account WHERE userId = ?', user)
  return passwords.some(({ updatedAt }) => Date.parse(updatedAt) > since) ? 'password' : 'expiry'
}

function addMember(document: string, user: string): void {
  run('INSERT OR REPLACE INTO members (document, user) VALUES (?, ?)', document, user)
  run('DELETE FROM endings WHERE user = ? AND document = ?', user, document)
}

export function isMember(document: string, user: string): boolean {
  return all('SELECT 1 FROM members WHERE document = ? AND user = ? AND NOT isBarred', document, user).length > 0
}

/** Includes barred members, so that the owner can repeat a removal that has failed. */
export function peopleOf(document: string): Member[] {
  return all<Person & { banned: number | null; isBarred: number }>(
    `SELECT id, name, email, banned, isBarred FROM members JOIN user ON id = members.user
     WHERE document = ? ORDER BY members.rowid`,
    document,
  ).map(({ banned, isBarred, ...person }) => ({ ...person, isSuspended: Boolean(banned), isBarred: Boolean(isBarred) }))
}

/** Keeps a member out. The document's open invitations end too, since that person may have seen one. */
export const barMember = database.transaction((document: string, user: string) => {
  run('UPDATE members SET isBarred = 1 WHERE document = ? AND user = ?', document, user)
  run('INSERT OR IGNORE INTO endings VALUES (?, ?)', user, document)
  endInvitations(document)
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

export function endInvitations(document: string): void {
  run('DELETE FROM invitations WHERE document = ?', document)
}

/** An invitation that has made an account works only for that account. */
export function reserveInvitation(code: string, user: string): void {
  run('INSERT OR IGNORE INTO signUps SELECT code, ? FROM invitations WHERE code = ?', user, code)
}

/** The id of the document that a valid invitation opens for this user. Null is a visitor without an account. */
export function invitedTo(code: string, user: string | null): string | undefined {
  const sql = `SELECT document FROM invitations LEFT JOIN signUps USING (code)
               WHERE code = ? AND expires > ? AND (user IS NULL OR user = ?)`
  return all<{ document: string }>(sql, code, Date.now(), user)[0]?.document
}

/** Returns the document's id. A member that tries the link does not use it up. Refuses with `no-invitation`. */
export const acceptInvitation = database.transaction((code: string, user: string): string => {
  const document = invitedTo(code, user)
  if (!document) throw new Refusal('no-invitation')
  if (isMember(document, user)) return document
  run('DELETE FROM invitations WHERE code = ?', code)
  addMember(document, user)
  return document
})
