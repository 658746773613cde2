/** The wins of a lone browser that its box may lack (X13). `WinScreen` hides them, and this file says for how long. */
import { OutcomeUnknownError } from '../../client/errors.js'
import { keysOf } from '../../client/page/connection/calls.js'
import type { PagePeer } from '../../client/page/peer.js'
import type { EntryRecord } from '../../contract/messages.js'
import { hashOf } from '../../shared/value-hash.js'
import type { AnyCommand } from './decisions.js'
import { type KeyEffect, type WinNote, WinNotes } from './win-notes.js'

export interface WinsOwner {
  /** Whether the command's answer would have to wait now. */
  isWithheld(command: AnyCommand): boolean
  /** True unless the page is cut off, lists its box, or finds that the box fails. */
  isOpen(): boolean
  /** Sends the room's present state if the box has to have it. The result tells whether a win of that state is certain. */
  saveNow(): () => boolean
}

export interface Win {
  readonly id: string
  note: WinNote
  /** Set while this page's call waits for the answer, and so decides when the win ends. */
  command?: AnyCommand | undefined
  /** Resolves when that call has settled. A request for a hold has none. */
  settled?: Promise<unknown>
  /** True if this page has made it. */
  readonly isOwn: boolean
  isNoted: boolean
  /** This page's copy has its effect. */
  isSeen?: boolean
  /** Tells whether the box has a state from after that. */
  isSaved?: (() => boolean) | undefined
  hasEnded?: boolean
}

export class UnsavedWins {
  /** Called after a win has ended, and after each look. */
  changed = (): void => {}
  readonly #peer: PagePeer
  readonly #owner: WinsOwner
  readonly #notes: WinNotes
  readonly #wins = new Map<string, Win>()
  /** By each `key NAME` or entry of `names`, the wins that may change it, the oldest first. */
  readonly #bySubject = new Map<string, Set<Win>>()
  /** The ids of the notes whose wins are saved, and whose pages have yet to hear that. */
  readonly #outdated = new Set<string>()
  readonly #requests = new Map<AnyCommand, Win>()
  #made = 0
  #willLook = false

  constructor(peer: PagePeer, owner: WinsOwner) {
    this.#peer = peer
    this.#owner = owner
    this.#notes = new WinNotes(peer)
  }

  /** True while a win without a call waits for this page's copy to reach the box. */
  get isSaving(): boolean {
    return [...this.#wins.values()].some(({ isSaved }) => isSaved)
  }

  /** The keys that a win may have changed. */
  get keys(): string[] {
    return [...this.#bySubject.keys()].flatMap((subject) => (subject.startsWith('key ') ? subject.slice(4) : []))
  }

  /** Reads the notes of the other pages. Returns true if any win is open. */
  refresh(): boolean {
    const notes = this.#notes.readIfChanged()
    if (notes) {
      for (const id of this.#outdated) if (!notes.has(id)) this.#outdated.delete(id)
      for (const [id, note] of notes) {
        const win = this.#wins.get(id)
        if (win && !win.isOwn) win.note = note
        else if (!win && !this.#outdated.has(id)) this.#add({ id, note, isOwn: false, isNoted: true })
      }
      for (const win of [...this.#wins.values()]) if (!win.isOwn && !notes.has(win.id)) this.#end(win, false)
    }
    return this.#wins.size > 0
  }

  /** The open wins that may change that subject, also those that need no box at present. */
  of(subject: string): Win[] {
    return [...(this.#bySubject.get(subject) ?? [])]
  }

  /** Those among them that have to be hidden, and that `hasMade` finds in this page's copy. */
  hiding(subject: string, hasMade: (win: Win) => unknown): Win[] {
    const wins = this.of(subject).filter((win) => (!win.command || this.#owner.isWithheld(win.command)) && hasMade(win))
    for (const win of wins) {
      if (!win.isSeen && !win.command) this.look()
      win.isSeen = true
    }
    return wins
  }

  /** Hides the command's effect until `decide` has settled, or until it is saved if its outcome is unknown then. */
  during<T>(command: AnyCommand, decide: () => Promise<T>): Promise<T> {
    const win = this.#begin(command)
    if (win.isNoted) this.#readBefore(win, command)
    const decided = decide().then(
      (answer) => {
        this.#end(win)
        return answer
      },
      (error) => {
        if (win.isNoted && (error instanceof OutcomeUnknownError || this.#peer.connection.ended))
          win.command = undefined
        else this.#end(win)
        throw error
      },
    )
    win.settled = Promise.allSettled([decided])
    return decided
  }

  /** Hides the hold that this request may get, until `told`. */
  asks(command: AnyCommand): void {
    if (this.#requests.has(command) || namesOf(command).length === 0 || !this.#owner.isWithheld(command)) return
    this.#requests.set(command, this.#begin(command))
  }

  /** The request is about to get its answer, so views get all that is saved by now. */
  told(command: AnyCommand): void {
    const win = this.#requests.get(command)
    this.#requests.delete(command)
    if (win) this.#end(win)
    this.refresh()
  }

  /** The page has a new host, whose state may differ from the one that was sent. */
  restart(): void {
    for (const win of this.#wins.values()) win.isSaved = undefined
  }

  /** Ends the wins that are certain by now. That is in a later microtask, since it calls the app's subscribers. */
  look(): void {
    if (this.#willLook) return
    this.#willLook = true
    queueMicrotask(() => {
      this.#willLook = false
      if (!this.#peer.connection.ended && this.refresh()) this.#judge()
      this.changed()
    })
  }

  #judge(): void {
    const { connection, members, peerId } = this.#peer
    const sent = new Set(connection.requests.map(({ sent }) => sent))
    for (const command of [...this.#requests.keys()]) if (!sent.has(command)) this.told(command)
    const isReady = connection.status?.phase === 'ready' && !connection.keepsCalls
    for (const win of [...this.#wins.values()]) {
      const { command, note } = win
      if (command && !win.isNoted && this.#owner.isWithheld(command)) this.#note(win)
      if (command || win.hasEnded) continue
      const isOrphan = note.peerId === peerId || !members.some((one) => one.peerId === note.peerId && one.connected)
      // No hold outlives its page.
      if (isReady && isOrphan && isHold(note)) this.#end(win)
      else if (!isReady || !this.#owner.isOpen()) win.isSaved = undefined
      else if (win.isSeen || isOrphan) win.isSaved ??= this.#owner.saveNow()
      if (!win.isSaved?.()) continue
      if (!isOrphan) this.#outdated.add(win.id)
      this.#end(win, isOrphan)
    }
  }

  #begin(command: AnyCommand): Win {
    const { connection, peerId } = this.#peer
    const note = { peerId, keys: effectsOf(command), names: namesOf(command) }
    const id = `${peerId} ${connection.clock.now().wall} ${++this.#made}`
    const win: Win = { id, note, command, isOwn: true, isNoted: false }
    this.#add(win)
    if (this.#owner.isWithheld(command)) this.#note(win)
    return win
  }

  #note(win: Win): void {
    win.isNoted = true
    this.#notes.write(win.id, win.note)
  }

  /** The host answers before it has the command. It may also lack another write of the key, which a view must not lose. */
  #readBefore(win: Win, command: AnyCommand): void {
    const { connection } = this.#peer
    const { keys } = win.note
    const others = connection.unsaved.all.flatMap((one) =>
      one.command && one.command !== command ? keysOf(one.command) : [],
    )
    const reads = [...keys].map(async ([key, effect]) => {
      if (others.includes(key) || this.of(`key ${key}`).some((one) => !one.isOwn)) return
      const record = await connection.call({ type: 'view', primitive: 'store', name: key, consistency: 'local' })
      effect.before = record ? { key, ephemeral: false, ...(record as Pick<EntryRecord, 'value' | 'revision'>) } : null
    })
    // A read fails only if the room has ended, which the command reports.
    if (keys.size > 0) void Promise.allSettled(reads).then(() => win.hasEnded || this.#note(win))
  }

  #add(win: Win): void {
    this.#wins.set(win.id, win)
    for (const subject of subjectsOf(win.note))
      this.#bySubject.set(subject, (this.#bySubject.get(subject) ?? new Set()).add(win))
  }

  #end(win: Win, removesNote = win.isNoted): void {
    if (win.hasEnded) return
    win.hasEnded = true
    this.#wins.delete(win.id)
    for (const subject of subjectsOf(win.note))
      if (this.#bySubject.get(subject)?.delete(win) && !this.#bySubject.get(subject)?.size)
        this.#bySubject.delete(subject)
    if (removesNote) this.#notes.remove(win.id, this.#wins.size + this.#outdated.size === 0)
    this.changed()
  }
}

function subjectsOf({ keys, names }: WinNote): string[] {
  return [...[...keys.keys()].map((key) => `key ${key}`), ...names]
}

function isHold({ names }: WinNote): boolean {
  return names.some((name) => !name.startsWith('counter '))
}

function namesOf(command: AnyCommand): string[] {
  if (command.type === 'lock.acquire') return command.names.map((name) => `lock ${name}`)
  if (command.type === 'lock.request') return [`lock ${command.name}`]
  if (command.type === 'semaphore.acquire') return [`semaphore ${command.name}`]
  if (command.type === 'election.stand') return [`election ${command.name}`]
  return command.type === 'counter.add' || command.type === 'counter.compareAndSet' ? [`counter ${command.name}`] : []
}

function effectsOf(command: AnyCommand): Map<string, KeyEffect> {
  const effects = new Map<string, KeyEffect>()
  const add = (key: string, value?: Uint8Array): unknown =>
    effects.set(key, { hashes: [...(effects.get(key)?.hashes ?? []), hashOf(value)] })
  if (command.type === 'store.compareAndSet') add(command.key, command.next)
  if (command.type === 'calendar.put') add(command.key, command.value)
  if (command.type === 'store.transact')
    for (const one of [...command.success, ...command.failure])
      if (one.type !== 'get') add(one.key, one.type === 'set' ? one.value : undefined)
  return effects
}
