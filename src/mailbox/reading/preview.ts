/**
 * Lets the host show the leading copy's store while a page that returns is still joining (R2). A write that waits by then
 * was made on the older value, and must not count as made on the copy's (X10).
 */
import type { RoomConnection } from '../../client/page/connection/connection.js'
import { runOf } from '../../client/page/connection/predictions.js'
import type { PreviewValue, PreviewWatch } from '../../contract/preview.js'
import type { Copy } from '../copies/box.js'

export class Preview {
  readonly #connection: RoomConnection
  /** By the id of each offered copy, what ends its watch. Null once the room has been ready. */
  #offered: Map<string, () => void> | null = new Map()

  constructor(connection: RoomConnection) {
    this.#connection = connection
    connection.listen({
      status: ({ phase }) => {
        if (phase !== 'ready') return
        for (const stop of this.#offered?.values() ?? []) stop()
        this.#offered = null
      },
    })
  }

  /** The host decides whether it shows that copy. A later host gets the watch before any call. */
  offer({ id, content }: Copy): void {
    const [connection, offered] = [this.#connection, this.#offered]
    if (!offered || offered.has(id)) return
    const watch: PreviewWatch = { type: 'preview', id, letter: content.letter }
    const stop = connection.watch(watch, (value) => {
      if (value.type === 'preview') this.#keepBases(value)
      stop()
      const heard = (): PreviewWatch => ({ ...watch, isHeard: true })
      offered.set(id, connection.watches.open(heard, () => {}).stop)
    })
    offered.set(id, stop)
  }

  /** The views with the letter's values have not come yet, so each write that waits now is older than those. */
  #keepBases({ replaced }: PreviewValue): void {
    for (const chain of this.#connection.predictions.chains) {
      const [head] = chain
      if (!head || !replaced.has(head.key)) continue
      head.first ??= runOf(head, replaced.get(head.key))
      if (!head.sent) head.begin = head.first
      let value = head.first.from
      for (const one of chain) {
        one.older ??= runOf(one, value, one.first)
        value = one.older.to
      }
    }
  }
}
