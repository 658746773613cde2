/** The command `comity restore`: prepares a backup of a keeper's directory for its first start. */
import process from 'node:process'
import { restoreDirectory } from '../keeper/restore-directory.js'
import { readArguments, UsageError } from './mistake.js'

const help = `comity restore DIRECTORY

Run this on a copy of a keeper's directory, before a keeper starts from that copy.
Each room goes on from the copy in a new history, as after recover(). Browsers merge their newer writes into it.
The copy must have been made while the keeper was stopped. Do not start the original again.

  --strict   fail for any damaged record, also one of a Yjs document that browsers could send again
  --help
`

/** Throws `UsageError` for a wrong argument, and `StorageError` for a directory that cannot be used. */
export async function restore(args: readonly string[]): Promise<void> {
  const flags = { strict: { type: 'boolean' }, help: { type: 'boolean', short: 'h' } } as const
  const { values, positionals } = readArguments('restore', args, flags, true)
  if (values.help) {
    process.stdout.write(help)
    return
  }
  const [path] = positionals
  if (!path || positionals.length > 1) throw new UsageError('expected one directory. See comity restore --help')
  const rooms = await restoreDirectory(path, { isStrict: values.strict === true })
  process.stdout.write(`restored ${rooms} ${rooms === 1 ? 'room' : 'rooms'}\n`)
}
