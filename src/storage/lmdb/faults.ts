/** The errors of a directory, each as one sentence that says what to do. */
import { constants } from 'node:os'
import { StorageFault } from '../../shared/storage-fault.js'

/** LMDB's own codes for a file that it cannot read: from `MDB_PAGE_NOTFOUND` to `MDB_INVALID`. */
export const damageCodes: readonly unknown[] = [-30797, -30796, -30795, -30794, -30793]

export function damaged(path: string, what: string): StorageFault {
  const advice = 'move it away and start again, and the other members or an import bring the room back'
  return new StorageFault('failed', `the directory ${JSON.stringify(path)} is damaged (${what}): ${advice}`)
}

/** A record is whole, but this runtime cannot read its format. Bun has its own, and V8 reads none of a later V8. */
export function ofOtherRuntime(path: string, cause: unknown): StorageFault {
  const advice = 'open it with the Node, Bun or Deno that wrote it, and move its rooms by export and import'
  const message = `the directory ${JSON.stringify(path)} was written by another runtime: ${advice}`
  return new StorageFault('failed', message, { cause })
}

export function full(path: string): StorageFault {
  const advice = 'free some space on its disk, and start again'
  return new StorageFault('quota', `the directory ${JSON.stringify(path)} is full: ${advice}`)
}

export function inUse(path: string): StorageFault {
  const advice = 'stop the process that has it open, or give this peer another directory'
  return new StorageFault('blocked', `the directory ${JSON.stringify(path)} is in use: ${advice}`)
}

/** The fault for an error of Node, whose codes are names, or of LMDB, whose codes are numbers. */
export function faultOf(path: string, cause: unknown): StorageFault {
  if (cause instanceof StorageFault) return cause
  const { code, message = String(cause) } = cause as { code?: unknown; message?: string }
  const is = (...names: (keyof typeof constants.errno)[]): boolean =>
    names.some((name) => code === name || code === constants.errno[name])
  const fault = (reason: StorageFault['reason'], text: string): StorageFault =>
    new StorageFault(reason, `the directory ${JSON.stringify(path)} ${text}`, { cause })
  if (damageCodes.includes(code)) return damaged(path, message)
  if (is('ENOSPC', 'EDQUOT', 'EFBIG')) return full(path)
  // LMDB reports a write that found room for only a part of its pages in this way.
  if (is('EIO'))
    return fault('quota', 'took only a part of a write: free some space or check its disk, and start again')
  if (is('EACCES', 'EPERM', 'EROFS'))
    return fault('unavailable', 'is read-only: let this user write there, or choose another')
  // Node reports a read-only disk in this way when it creates several levels of folders.
  if (is('ENOENT')) return fault('unavailable', 'cannot be created: let this user write there, or choose another')
  if (is('EEXIST', 'ENOTDIR')) return fault('unavailable', 'is a file, or lies below one: choose another path')
  return fault('failed', `cannot be used (${message}): check its disk, or choose another`)
}
