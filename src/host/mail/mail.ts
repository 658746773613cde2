/**
 * The host's side of a mailbox (X3). A peer that is alone goes on from the best letter, in a fork. Each other letter
 * is carried as the store of an ended history is (N4). It is part of the late code.
 */
import type { MailAnswers, MailCall, MailMark, WrittenLetter } from '../../contract/mail.js'
import type { Tie } from '../../contract/merges.js'
import type { Reply } from '../../contract/messages.js'
import { decodeMachine, encodeMachine, type MachineState } from '../../machine/machine.js'
import { lastChange } from '../../machine/store/origins.js'
import type { Dot } from '../../replica/batch.js'
import { deltaFor } from '../../replica/delta.js'
import { encodeMessage } from '../../replica/message.js'
import { firstOutline } from '../../replica/ranges.js'
import { emptyReplica, hasSeen } from '../../replica/replica.js'
import { decode, encode } from '../../shared/codec.js'
import type { Lineage } from '../../storage/storage.js'
import { savedStateOf } from '../carry/ended-store.js'
import { endedStoreOf } from '../carry/taken-along.js'
import { tiesToKeep } from '../carry/ties.js'
import { partsAt } from '../history/compare.js'
import { forkState } from '../history/saved-fork.js'
import type { HostParts } from '../parts.js'
import { sameLineage } from '../wire/frame.js'
import { contains, covers, descends, isBehind, outweighs } from './order.js'

/** A peer without a log lets a linked peer fork first for this long, ms: that peer's look, and a slow disk. */
const rivalWithin = 5_000

/** Stored in mailboxes, as CBOR. */
interface Letter {
  readonly lineage: Lineage
  /** The machine, as in a snapshot. */
  readonly data: Uint8Array
  readonly ties: readonly Tie[]
  /** The whole replica, as the message `delta`. */
  readonly variables: Uint8Array
}

interface Taken extends Letter {
  readonly machine: MachineState
}

/** Answers a call of the page's mailbox, in a turn of its own. */
export function answerMail(parts: HostParts, call: MailCall, reply: (reply: Reply<never>) => void): void {
  parts.turns.run(() => {
    parts.context.mail ??= new Mail(parts)
    reply({ ok: true, value: parts.context.mail.answer(call) as never })
  })
}

export class Mail {
  readonly #parts: HostParts
  /** By id, the machine of each taken letter. Null once the room covers it, which it then does for this whole life. */
  readonly #taken = new Map<string, MachineState | null>()
  /** The letters that are still to be forked or carried, the best first. None covers another. */
  #heads: Taken[] = []
  /** The writes of ended stores that are under way. */
  #saving = 0
  /** The machine after the whole log. Making it takes long with a large store, and the page asks again and again. */
  #logged: MachineState | undefined
  /** Until when a linked peer may fork first, ms of the monotonic clock. */
  #rivalUntil: number | undefined
  /** `#progress` at the page's last question. Null once the page knows of a change. */
  #told: number | null = null

  constructor(parts: HostParts) {
    this.#parts = parts
  }

  /** True until the room has all taken letters. The page does not become ready meanwhile. */
  get isBusy(): boolean {
    return this.#heads.length + this.#saving > 0 || this.#parts.pageSide.page.isCarrying
  }

  answer(call: MailCall): MailAnswers[MailCall['type']] {
    if (call.type === 'mail.take') return this.#take(call)
    if (call.type === 'mail.follow') return this.#follow(call.mayFork)
    return this.#describe(call)
  }

  /** Called in each turn. Hands the carrier the letters that the room lacks, after this browser's own ended stores. */
  serve(): void {
    const { context, machine, options, histories, pageSide, turns } = this.#parts
    const { lineage, isBetweenHistories, ending } = histories.history
    const [{ lookout }, { page }, { merges }] = [context, pageSide, options]
    if (this.#told !== this.#progress) this.#changed()
    if (this.#heads.length === 0 || !lineage || isBetweenHistories || ending) return
    if (!page.isCurrent || page.isCarrying || lookout?.isLooking || lookout?.expectsMerge) return
    const stores = this.#heads
      .splice(0)
      .filter((head) => !sameLineage(head.lineage, lineage) && !contains(machine, head.machine))
      .flatMap((head) => endedStoreOf(head.machine, head.lineage, head.ties) ?? [])
    this.#logged = undefined
    if (stores.length === 0 || !merges) return
    this.#saving += 1
    merges
      .update(({ ended }) => ({ ended: [...ended, ...stores.filter(({ id }) => !ended.some((one) => one.id === id))] }))
      .then(
        () => turns.run(() => this.#saving--),
        (error) => merges.failed(error),
      )
  }

  #take({ letters, isAlone }: Extract<MailCall, { type: 'mail.take' }>): string[] {
    const { raft, lookout } = this.#parts.context
    for (const [id, machine] of this.#taken) this.#isCovered(id, machine)
    const unread = letters.flatMap(([id, bytes]) => (this.#read(id, bytes) ? [] : id))
    // This peer has gone on while its mailbox did not answer. A carry would list the counters of the better history.
    if (isAlone && raft.hasQuorum && !lookout?.isLooking) this.#follow(true)
    return unread
  }

  #read(id: string, bytes: Uint8Array): boolean {
    const { context, options } = this.#parts
    try {
      const letter = decode(bytes) as Letter
      const machine = decodeMachine(letter.data, context.abilities.canApply)
      if (!options.variables?.receive('', letter.variables)) return false
      this.#taken.set(id, machine)
      if (this.#heads.some((head) => covers(head.machine, machine))) return true
      this.#heads = [...this.#heads.filter((head) => !covers(machine, head.machine)), { ...letter, machine }]
      this.#heads.sort((one, other) => outweighs(other.machine, one.machine))
      return true
    } catch {
      return false
    }
  }

  #follow(mayFork: boolean): boolean {
    const { context, options, histories, pageSide } = this.#parts
    const { raft, peers, self, now, lookout } = context
    const { history, historyActions, inherited } = histories
    const [best] = this.#heads
    const pages = peers.all().filter(({ peerId, resident }) => !resident && peers.isReachable(peerId))
    // In company a page only carries.
    if (!best || pages.some(({ joined }) => joined)) return false
    if (history.ending || history.isBetweenHistories) return true
    if (this.#logged?.appliedIndex !== raft.lastIndex) this.#logged = historyActions.logged()
    const own = this.#logged
    const isEmpty = raft.lastIndex === 0
    const saved = isEmpty && options.merges && savedStateOf(options.merges.current)?.state
    if (!isBehind(saved ? decodeMachine(saved.data) : own, best.machine)) return false
    if (!mayFork) return true
    // Two peers with logs become strangers by a fork, and wait for their merge. Two without one would both be ready.
    if (isEmpty && pages.some(({ peerId, founded }) => founded || peerId < self.peerId)) {
      this.#rivalUntil ??= now.monotonic + rivalWithin
      if (now.monotonic < this.#rivalUntil) return true
    }
    const { appliedIndex: index, roomId } = best.machine
    const isNext = roomId === own.roomId && descends(best.machine, own) && index > raft.lastIndex
    if (isEmpty || (isNext && !pageSide.page.hasSession)) {
      inherited.applied(Number.POSITIVE_INFINITY)
      history.forkedSaved(forkState(context, { ...best, index }, options.merges, options.randomText, () => true))
      this.#heads.shift()
      this.#logged = undefined
      if (lookout?.isLooking) lookout.end()
    } else if (history.lineage) {
      // The page's next life has no log, gets the same letters, and so takes the branch above.
      const mine = { lineage: history.lineage, claim: { ...own, hasQuorum: false } }
      const other = { lineage: best.lineage, claim: { ...best.machine, hasQuorum: true } }
      history.leaveFor(best.lineage, partsAt(mine, other, raft))
    }
    return true
  }

  #describe(call: Extract<MailCall, { type: 'mail.mark' | 'mail.write' }>): MailMark | WrittenLetter | null {
    const { machine, options, histories, log } = this.#parts
    const { lineage, isBetweenHistories, ending } = histories.history
    const replica = options.variables?.follow(this.#changed)
    this.#told = this.#progress
    if (!lineage || !replica || !machine.roomId || isBetweenHistories || ending) return null
    const { term, index } = machine.lastCommand
    const history = lineage.roomId + lineage.forkId
    const isWhole = this.#isWhole
    if (call.type === 'mail.mark') return isWhole ? { history, index, tips: [...replica.tips] } : null
    const delta = deltaFor(replica, firstOutline(emptyReplica()))
    const letter: Letter = {
      lineage,
      data: encodeMachine(machine),
      ties: tiesToKeep([...(options.merges?.current.ties ?? []), ...log.stateMachine.ties]),
      variables: encodeMessage({ type: 'delta', delta }).slice(),
    }
    return {
      letter: encode(letter),
      stamp: [lastChange(machine.store.origins), term, index, delta.print].join(),
      covered: [...this.#taken].flatMap(([id, taken]) => (this.#isCovered(id, taken) ? id : [])),
      isWhole,
      reached: call.marks.map(
        (mark) =>
          mark.history === history &&
          mark.index <= index &&
          mark.tips.every((dot) => hasSeen(replica.clock, dot as Dot)),
      ),
    }
  }

  #isCovered(id: string, taken: MachineState | null): boolean {
    if (taken && !covers(this.#parts.machine, taken)) return false
    this.#taken.set(id, null)
    return true
  }

  /** Whether the machine has each write that was acknowledged to the page, also by an earlier host. */
  get #isWhole(): boolean {
    const { machine, options, log, pageSide } = this.#parts
    if (this.#saving > 0 || options.merges?.current.ended.length) return false
    return pageSide.page.isCurrent ? !this.isBusy : machine.appliedIndex >= log.raft.lastIndex
  }

  /** Changes with each command, and with `#isWhole`. */
  get #progress(): number {
    return 2 * this.#parts.machine.lastCommand.index + Number(this.#isWhole)
  }

  readonly #changed = (): void => {
    if (this.#told !== null) this.#parts.context.emit({ type: 'mail' })
    this.#told = null
  }
}
