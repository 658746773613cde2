/** A write that was made on a value which the box's copy has replaced. A draft lists it as a conflict, as a merge would (R2). */
import type { RoomConnection } from '../../client/page/connection/connection.js'
import { isSameRecord } from '../../client/unchanged.js'
import type { Call } from '../../contract/messages.js'

type Command = Extract<Call, { type: 'write' }>['command']

/** An update runs again on the copy's value. It counts only if that has made no difference to its result. */
export function isOlderWrite({ predictions }: RoomConnection, command: Command): boolean {
  return (predictions.ofCommand.get(command) ?? []).some(
    ({ older, sent }) => older && (!sent || (!isSameRecord(sent.from, older.from) && isSameRecord(sent.to, older.to))),
  )
}

/** Its call resolves, like that of any write which a draft takes and a merge lists. The result answers each kind of write. */
export async function answerOfListed(connection: RoomConnection, command: Command): Promise<unknown> {
  const parts = command.type === 'store.transact' ? command.success : [command as { type: string; key: string }]
  const results: object[] = []
  let [revision, existed] = [0, false]
  for (const part of parts) {
    const { type, key } = part
    const found = await connection.call({ type: 'store.entries', prefix: key, consistency: 'local' })
    const record = found.entries.find((entry) => entry.key === key) ?? null
    // A comparison with the answer has to succeed if the room has this value, and fail if it has another one.
    const isTaken = 'value' in part && isSameRecord(part.value, record?.value)
    if (type !== 'get') revision = record ? record.revision - Number(!isTaken) : found.revision
    existed = record !== null
    results.push(type === 'get' ? { type, record } : type === 'delete' ? { type, existed } : { type: 'set' })
  }
  return { revision, existed, succeeded: true, results }
}
