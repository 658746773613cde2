/**
 * A revision of an ended history, such as a draft, stands for its value (X10). A merge gives the carried keys new
 * revisions, and the room may have given the old number to another page's write.
 */
import type { RoomConnection } from '../../client/page/connection/connection.js'
import type { Call, StoreLoss } from '../../contract/messages.js'

type Command = Extract<Call, { type: 'write' }>['command']

/** A comparison of a command that this page has made and not yet sent, so that it may still change. */
interface Unsent {
  readonly is?: string
  revision?: number
  value?: Uint8Array
}

export class EndedRevisions {
  /** The last write of each key in the page's ended histories. */
  readonly #last = new Map<string, StoreLoss>()

  constructor(connection: RoomConnection) {
    connection.listen({
      reset: ({ store }, successor) => {
        const upTo = successor?.shared?.upTo
        if (upTo === undefined) return
        for (const write of store) this.#last.set(write.key, write)
        connection.unsaved.has(({ command }) => command && this.restate(command, upTo))
      },
    })
  }

  /**
   * Changes the command's comparisons in place. `sharedUpTo` is given for a command from before the merge: the last
   * revision of both histories. A later command may also mean the room's write of that number, so it uses the old one up.
   */
  restate(command: Command, sharedUpTo?: number): void {
    const restate = (key: string, comparison: Unsent): void => {
      const [last, { is = '=', revision = 0 }] = [this.#last.get(key), comparison]
      if (!is.endsWith('=')) return
      if (revision === last?.revision) {
        delete comparison.revision
        comparison.value = last.value
        if (sharedUpTo === undefined) this.#last.delete(key)
      }
      // The ended history has changed the key since, or has never given it that revision.
      else if (revision > (sharedUpTo ?? revision)) comparison.revision = Number.MAX_SAFE_INTEGER
    }
    if (command.type === 'store.compareAndSet') restate(command.key, command.expected)
    if (command.type === 'store.transact') for (const one of command.compare) restate(one.key, one)
  }
}
