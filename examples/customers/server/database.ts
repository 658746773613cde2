/** The app's database. A new one gets sample data. */
import { mkdirSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import { sampleAccounts, sampleCustomer } from './samples.ts'
import { dataFolder } from './settings.ts'
import { upgrade } from './upgrade.ts'

mkdirSync(dataFolder, { recursive: true })
const database = new DatabaseSync(`${dataFolder}/customers.db`, { timeout: 5_000 })
/** Runs a template as a prepared statement, with its values as parameters. */
export const sql = database.createTagStore()

if (!sql.get`SELECT 1 FROM sqlite_schema`) {
  database.exec(`
    BEGIN;
    CREATE TABLE accounts (id TEXT PRIMARY KEY, name TEXT NOT NULL, company TEXT NOT NULL);
    CREATE TABLE sessions (token TEXT PRIMARY KEY, account TEXT NOT NULL REFERENCES accounts ON DELETE CASCADE);
    CREATE TABLE customers (
      -- A draft of a deleted customer would land on a new one that got its id.
      id INTEGER PRIMARY KEY AUTOINCREMENT,
      company TEXT NOT NULL, fields TEXT NOT NULL, version INTEGER NOT NULL DEFAULT 1
    );
    PRAGMA user_version = 1`)
  for (const { id, name, company } of sampleAccounts) sql.run`INSERT INTO accounts VALUES (${id}, ${name}, ${company})`
  for (let index = 0; index < 300; index++) {
    const [company, fields] = [index < 200 ? 'Acme' : 'Globex', JSON.stringify(sampleCustomer(index))]
    sql.run`INSERT INTO customers (company, fields) VALUES (${company}, ${fields})`
  }
  database.exec('COMMIT')
}
upgrade(database)
