/** Hocuspocus with its SQLite extension. It is installed only for a run, since it may have to compile SQLite. */
import { execSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Awareness } from 'y-protocols/awareness'
import type { Doc } from 'yjs'

export const hocuspocusVersion = '4.11.0'
const dependencies = {
  '@hocuspocus/server': hocuspocusVersion,
  '@hocuspocus/provider': hocuspocusVersion,
  '@hocuspocus/extension-sqlite': hocuspocusVersion,
}

/** What the benchmark uses of those packages. */
export interface Hocuspocus {
  Server: new (
    options: object,
  ) => {
    listen(): Promise<{ getDocumentsCount(): number }>
    readonly address: { readonly port: number }
  }
  SQLite: new (options: { database: string }) => object
  HocuspocusProvider: new (
    options: object,
  ) => {
    readonly document: Doc
    readonly awareness: Awareness
    readonly synced: boolean
    readonly hasUnsyncedChanges: boolean
    destroy(): void
  }
  Database: new (
    path: string,
  ) => { prepare(sql: string): { run(...values: unknown[]): void }; exec(sql: string): void; close(): void }
}

/** Takes no time if the folder has the packages already. Throws if npm fails. */
export function installHocuspocus(folder: string): void {
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ private: true, dependencies }))
  const lines = [
    ...Object.keys(dependencies).map((name) => `export * from '${name}'`),
    "export { default as Database } from 'better-sqlite3'",
  ]
  writeFileSync(join(folder, 'all.mjs'), lines.join('\n'))
  execSync('npm install --no-audit --no-fund --loglevel error', { cwd: folder, stdio: ['ignore', 'ignore', 'inherit'] })
}

export function loadHocuspocus(folder: string): Promise<Hocuspocus> {
  return import(pathToFileURL(join(folder, 'all.mjs')).href)
}
