/**
 * Makes the absent parties of this page due again when their user arrives from any tab (S12). The machine
 * does that only for the party that arrives, and a `wait()` has a seat of its own.
 */
import type { Barrier, Barriers, Seat } from '../../machine/barrier/state.js'
import type { Command } from '../../machine/command.js'
import { decodeInstruction } from '../../machine/instruction.js'
import { findSessionOfPeer } from '../../machine/session/view.js'
import { userOf } from '../../machine/state.js'
import type { Entry } from '../../raft/entry.js'
import type { HostContext } from '../context.js'
import { comeBack } from './arrival.js'

export class AbsentParties {
  readonly #context: HostContext
  readonly #submit: (command: Command) => void
  /** The absent seats whose user has arrived. They stay here until the first phase has passed. */
  readonly #back = new WeakSet<Seat>()

  constructor(context: HostContext, submit: (command: Command) => void) {
    this.#context = context
    this.#submit = submit
  }

  /** Call this before the page hears of the entry, so that a party is due before the seat of its vote is released. */
  applied(entry: Entry): void {
    const { machine, self } = this.#context
    for (const barrier of (machine.parts.get('barrier') as Barriers).values())
      for (const seat of barrier.seats) {
        if (seat.at !== 'absent' || !barrier.count) continue
        // The log may have the parties of this peer's earlier lives.
        const own = findSessionOfPeer(machine, self.peerId)
        if (own?.session !== seat.session || own.incarnation.nonce !== self.incarnation.nonce) continue
        if (this.#arrivingUser(entry, barrier) === seat.user) this.#back.add(seat)
        if (barrier.last && this.#back.delete(seat)) this.#submit(comeBack(barrier, seat))
      }
  }

  /** The user who arrives at the barrier with this entry, in time or not. */
  #arrivingUser(entry: Entry, { name, seats }: Barrier): string | undefined {
    const instruction = entry.type === 'command' ? decodeInstruction(entry.data) : null
    if (instruction?.type !== 'numbered') return undefined
    const { command, session } = instruction
    if (command?.type === 'barrier.arrive')
      return seats.find((seat) => seat.session === session && seat.request === command.request)?.user
    return command?.type === 'barrier.wait' && command.name === name
      ? userOf(this.#context.machine, session)
      : undefined
  }
}
