/**
 * Copies and removes files and folders. On Windows, `cpSync` and `rmSync` of several releases of Node 22 to 24 do
 * nothing, or end the process, if a path is not ASCII, as under `C:\Users\José`. The calls below have no such fault.
 */
import { copyFileSync, lstatSync, mkdirSync, readdirSync, rmdirSync, statSync, unlinkSync } from 'node:fs'
import { dirname, join } from 'node:path'

/** Copies a file, or adds a folder's content to `to`. Follows links, makes missing folders, and throws as `node:fs` does. */
export function copyTree(from: string, to: string): void {
  const isFolder = statSync(from).isDirectory()
  mkdirSync(isFolder ? to : dirname(to), { recursive: true })
  if (isFolder) for (const name of readdirSync(from)) copyTree(join(from, name), join(to, name))
  else copyFileSync(from, to)
}

/** Removes a file, or a folder with its content, if it exists. Follows no link, and throws as `node:fs` does. */
export function removeTree(path: string): void {
  const stats = lstatSync(path, { throwIfNoEntry: false })
  if (stats?.isDirectory()) {
    for (const name of readdirSync(path)) removeTree(join(path, name))
    rmdirSync(path)
  } else if (stats) unlinkSync(path)
}
