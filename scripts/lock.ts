/** A lock between the processes of one machine, so that two of them do not make the same build. */
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import process from 'node:process'
import { setTimeout } from 'node:timers/promises'

/** Time between two looks at a held lock, ms: short beside a build. The death of another process has no event. */
const lookEvery = 200

/** Runs `work` while this process holds the lock at the path `file`. The lock of a process that has died is taken over. */
export async function withLock(file: string, work: () => Promise<void>): Promise<void> {
  await mkdir(dirname(file), { recursive: true })
  while (!(await take(file))) {
    await setTimeout(lookEvery)
    const holder = await readFile(file, 'utf8').catch(() => null)
    if (holder !== null && !isRunning(Number(holder))) await rm(file, { force: true })
  }
  try {
    await work()
  } finally {
    await rm(file, { force: true })
  }
}

async function take(file: string): Promise<boolean> {
  try {
    await writeFile(file, String(process.pid), { flag: 'wx' })
    return true
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false
    throw error
  }
}

function isRunning(pid: number): boolean {
  try {
    return pid > 0 && process.kill(pid, 0)
  } catch {
    return false
  }
}
