/** What a server with a directory of mailboxes knows of its previous run, if it has no state of that run (X2). */
import { join } from 'node:path'
import { hasBoxes } from '../mailbox/directory.js'
import { type Attendee, attendeesOf } from '../rooms/attendance.js'
import { readStateFile } from '../rooms/state-file.js'
import type { SignalingServerOptions } from './server.js'

/** Where a server without a state file notes the rooms in use, so that a restart delays no others. */
export function attendanceFileOf({ stateFile, mailbox }: SignalingServerOptions): string | undefined {
  return stateFile === undefined && mailbox?.directory ? join(mailbox.directory, 'attendance.json') : undefined
}

/** Undefined if they are unknown. Never rejects: with a damaged file the server is only unsure of its rooms for a while. */
export async function readAttendees(options: SignalingServerOptions): Promise<readonly Attendee[] | undefined> {
  const [file, directory] = [attendanceFileOf(options), options.mailbox?.directory]
  const saved = file && (await readStateFile(file).catch(() => null))
  if (saved) return attendeesOf(saved)
  // No visit can go on from a copy, so an app's very first visits need not wait.
  return directory && !(await hasBoxes(directory)) ? [] : undefined
}
