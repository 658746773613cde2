/** Brings a database of an earlier version up to date. */
import { randomUUID } from 'node:crypto'
import type { DatabaseSync } from 'node:sqlite'
import type { Customer } from './shapes.ts'

export function upgrade(database: DatabaseSync): void {
  if (database.prepare('PRAGMA user_version').get()?.user_version) return
  database.exec('BEGIN')
  const update = database.prepare('UPDATE customers SET fields = ?, version = version + 1 WHERE id = ?')
  for (const { id, fields } of database.prepare('SELECT id, fields FROM customers').all()) {
    const values: Customer = JSON.parse(String(fields))
    if (values.contacts.every((row) => row.id)) continue
    for (const row of values.contacts) row.id ??= randomUUID()
    update.run(JSON.stringify(values), Number(id))
  }
  database.exec('PRAGMA user_version = 1; COMMIT')
}
