/** Mends a database of an earlier version, whose contacts have no ids, and which gives a deleted customer's id again. */
import { randomUUID } from 'node:crypto'
import type { DatabaseSync } from 'node:sqlite'
import type { Customer } from './shapes.ts'

export function upgrade(database: DatabaseSync): void {
  if (database.prepare('PRAGMA user_version').get()?.user_version) return
  database.exec(`
    BEGIN;
    ALTER TABLE customers RENAME TO earlier;
    CREATE TABLE customers (
      id INTEGER PRIMARY KEY AUTOINCREMENT,
      company TEXT NOT NULL, fields TEXT NOT NULL, version INTEGER NOT NULL DEFAULT 1
    );
    INSERT INTO customers SELECT * FROM earlier;
    DROP TABLE earlier`)
  const update = database.prepare('UPDATE customers SET fields = ?, version = version + 1 WHERE id = ?')
  for (const { id, fields } of database.prepare('SELECT id, fields FROM customers').all()) {
    const values: Customer = JSON.parse(String(fields))
    for (const row of values.contacts) row.id ??= randomUUID()
    update.run(JSON.stringify(values), Number(id))
  }
  database.exec('PRAGMA user_version = 1; COMMIT')
}
