/** The steps that the directory of mailboxes takes on a disk. A test puts a crash between any two. */
import { constants } from 'node:fs'
import {
  access,
  mkdir,
  open,
  readdir,
  readFile,
  rename,
  rm,
  stat,
  statfs,
  unlink,
  utimes,
  writeFile,
} from 'node:fs/promises'
import { constants as system } from 'node:os'

/** Each rejects with Node's own error. */
export interface Disk {
  names(folder: string): Promise<string[]>
  stat(path: string): Promise<{ readonly size: number; readonly mtimeMs: number }>
  /** The bytes of the folder's file system, and those that this user may still fill. */
  space(folder: string): Promise<{ readonly total: number; readonly free: number }>
  read(file: string): Promise<Uint8Array>
  /** Also makes its parents. The folder may exist, and has to be writable. */
  makeFolder(folder: string): Promise<void>
  /** Makes a new file, whose bytes then outlive a loss of power. Its name needs `flushFolder`. */
  writeFlushed(file: string, bytes: Uint8Array): Promise<void>
  rename(from: string, to: string): Promise<void>
  /** The folder's names then outlive a loss of power. */
  flushFolder(folder: string): Promise<void>
  touch(path: string): Promise<void>
  remove(file: string): Promise<void>
  /** The folder may have files, or be missing. */
  removeFolder(folder: string): Promise<void>
}

/** Only the server's user may read the files, since the name of an open room is enough to unseal its copy. */
export const nodeDisk: Disk = {
  names: readdir,
  stat,
  async space(folder) {
    const { bsize, blocks, bavail } = await statfs(folder)
    return { total: blocks * bsize, free: bavail * bsize }
  },
  read: readFile,
  async makeFolder(folder) {
    await mkdir(folder, { recursive: true, mode: 0o700 })
    await access(folder, constants.W_OK)
  },
  writeFlushed: (file, bytes) => writeFile(file, bytes, { flag: 'wx', mode: 0o600, flush: true }),
  rename,
  async flushFolder(folder) {
    // Windows cannot flush a folder.
    if (process.platform === 'win32') return
    const handle = await open(folder, 'r')
    await handle.sync().finally(() => handle.close())
  },
  touch: (path) => utimes(path, new Date(), new Date()),
  remove: unlink,
  removeFolder: (folder) => rm(folder, { recursive: true, force: true }),
}

/** Whether Node's error says that the disk, or this user's quota of it, is used up. */
export function isDiskFull(error: unknown): boolean {
  const { code, errno } = error as NodeJS.ErrnoException
  // Node has no name for EDQUOT: its code is "Unknown system error".
  return code === 'ENOSPC' || errno === -system.errno.EDQUOT
}
