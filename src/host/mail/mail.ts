/**
 * The host's side of a mailbox (X3). A peer that is alone goes on from the best letter, in a fork. Each other letter
 * is carried as the store of an ended history is (N4). It is part of the late code.
 */
import type { MailAnswers, MailCall, MailMark, WrittenLetter } from '../../contract/mail.js'
import type { Tie, UnmergedRecord } from '../../contract/merges.js'
import type { Reply } from '../../contract/messages.js'
import { decodeMachine, encodeMachine, type MachineState } from '../../machine/machine.js'
import { lastChange } from '../../machine/store/origins.js'
import type { Dot } from '../../replica/batch.js'
import { deltaFor } from '../../replica/delta.js'
import { encodeMessage } from '../../replica/message.js'
import { firstOutline } from '../../replica/ranges.js'
import { emptyReplica, hasSeen } from '../../replica/replica.js'
import { decode, encode } from '../../shared/codec.js'
import { isCopyId } from '../../shared/reducer-copy.js'
import type { Lineage } from '../../storage/storage.js'
import { savedStateOf } from '../carry/ended-store.js'
import { Judge } from '../carry/judge.js'
import { newest } from '../carry/listing.js'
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
export interface Letter {
  readonly lineage: Lineage
  /** The machine, as in a snapshot. */
  readonly data: Uint8Array
  readonly ties: readonly Tie[]
  /** The whole replica, as the message `delta`. */
  readonly variables: Uint8Array
  /** The games of ended histories. Only a page that opens a game can merge them, so they travel on until one does (G6). */
  readonly games: readonly UnmergedRecord[]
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

function isGame({ id, reason }: UnmergedRecord): boolean {
  return isCopyId(id) && reason !== 'dismissed'
}

export class Mail {
  readonly #parts: HostParts
  /** By id, the machine of each taken letter. Null once the room covers it, which it then does for this whole life. */
  readonly #taken = new Map<string, MachineState | null>()
  /** The letters that are still to be forked or carried, the best first. None covers another. */
  #heads: Taken[] = []
  /** The letters whose games this browser has yet to store. They include `#heads`. */
  readonly #fresh: Taken[] = []
  /** The writes of ended stores that are under way. */
  #saving = 0
  /** The machine after the whole log. Making it takes long with a large store, and the page asks again and again. */
  #logged: MachineState | undefined
  /** Until when a linked peer may fork first, ms of the monotonic clock. */
  #rivalUntil: number | undefined
  /** `#progress` at the page's last question. Null once the page knows of a change. */
  #told: string | null = null

  constructor(parts: HostParts) {
    this.#parts = parts
  }

  /** True until the room has all taken letters. The page does not become ready meanwhile. */
  get isBusy(): boolean {
    return this.#fresh.length + this.#saving > 0 || this.#parts.pageSide.page.isCarrying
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
    if (this.#told && this.#told !== this.#progress) this.#changed()
    if (this.#fresh.length === 0 || !lineage || isBetweenHistories || ending) return
    if (!page.isCurrent || page.isCarrying || lookout?.isLooking || lookout?.expectsMerge) return
    const [heads, letters] = [this.#heads.splice(0), this.#fresh.splice(0)]
    this.#logged = undefined
    if (!merges) return
    const games = letters.flatMap((letter) => letter.games)
    const stores = letters.flatMap((one) => {
      const isOwn = sameLineage(one.lineage, lineage) || descends(machine, one.machine)
      const store = !isOwn && endedStoreOf(one.machine, one.lineage, one.ties)
      if (!store) return []
      if (heads.includes(one) && !contains(machine, one.machine)) return store
      // A receipt says nothing of games, which may be on the disk of an absent carrier. The last batch lists them.
      const { left } = new Judge(store, machine, merges.current).batch(machine, Number.POSITIVE_INFINITY, () => null)
      games.push(...left.filter(isGame))
      return []
    })
    this.#changed()
    if (stores.length + games.length === 0) return
    this.#saving += 1
    merges
      .update(({ ended, unmerged }) => ({
        ended: [...ended, ...stores.filter(({ id }) => !ended.some((one) => one.id === id))],
        unmerged: newest(unmerged, games),
      }))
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
      const taken = { ...letter, machine }
      this.#taken.set(id, machine)
      this.#fresh.push(taken)
      if (this.#heads.some((head) => covers(head.machine, machine))) return true
      this.#heads = [...this.#heads.filter((head) => !covers(machine, head.machine)), taken]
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
    const [isWhole, games] = [this.#isWhole, this.#games]
    if (call.type === 'mail.mark')
      return isWhole ? { history, index, tips: [...replica.tips], hasGames: games.length > 0 } : null
    const delta = deltaFor(replica, firstOutline(emptyReplica()))
    const letter: Letter = {
      lineage,
      data: encodeMachine(machine),
      ties: tiesToKeep([...(options.merges?.current.ties ?? []), ...log.stateMachine.ties]),
      variables: encodeMessage({ type: 'delta', delta }).slice(),
      games,
    }
    return {
      letter: encode(letter),
      stamp: [lastChange(machine.store.origins), term, index, delta.print, games.map(({ id }) => id).sort()].join(),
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
    if (taken && (this.isBusy || !covers(this.#parts.machine, taken))) return false
    this.#taken.set(id, null)
    return true
  }

  /** Whether the machine has each write that was acknowledged to the page, also by an earlier host, or a carry has listed it. */
  get #isWhole(): boolean {
    const { machine, options, log, pageSide } = this.#parts
    if (pageSide.page.isCurrent) return !this.isBusy
    return this.#saving === 0 && !options.merges?.current.ended.length && machine.appliedIndex >= log.raft.lastIndex
  }

  get #games(): UnmergedRecord[] {
    return this.#parts.options.merges?.current.unmerged.filter(isGame) ?? []
  }

  /** Changes with each command, with `#isWhole`, and when a game is merged. */
  get #progress(): string {
    return [this.#parts.machine.lastCommand.index, this.#isWhole, this.#games.length].join()
  }

  readonly #changed = (): void => {
    if (this.#told !== null) this.#parts.context.emit({ type: 'mail' })
    this.#told = null
  }
}
