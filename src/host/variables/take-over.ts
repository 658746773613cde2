import { meet, stateOfDisk } from '../../replica/meeting.js'
import { emptyReplica, join } from '../../replica/replica.js'
import type { VariableStorage, Visitor } from '../../storage/variables.js'

/** Adds the variables of one disk to another, as if two peers met. A repeat changes nothing. Rejects with a `StorageFault`. */
export async function takeOver(from: VariableStorage, into: VariableStorage): Promise<void> {
  const replica = emptyReplica()
  const visitor: Visitor = { print: () => null, meet: (there) => meet(replica, there, []) }
  const found = await from.exchange(visitor)
  if (found) join(replica, stateOfDisk(found.next, found.read))
  await into.exchange(visitor)
}
