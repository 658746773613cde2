/**
 * Defines a primitive from a table of its commands and from pure rules. The schemas, the types, the
 * machine version that each command needs, and what a host does with a command whose session ends
 * all follow from the table. `README.md` has an example.
 */
import * as v from 'valibot'
import type { SessionId } from './command.js'
import type { Deadline } from './deadline.js'
import type { LossReason, Outcome, Recall } from './outcome.js'
import type { Primitive } from './primitive.js'
import { positive } from './schema.js'
import type { Caller, Context, MachineState } from './state.js'
import type { FenceCheck } from './store/command.js'
import { staleness, write } from './store/items.js'
import { raiseTokenBase } from './token-base.js'

/**
 * How a page uses a command. It decides what happens if the session ends before the answer arrives.
 * - `write`: the command may or may not have been applied.
 * - `hold`: the page asks again in its next session, since everything it held ended with the old
 *   one.
 * - `about`: refers to another command of the same session, so it is void.
 * - `verdict`: all that wait get the same answer. The page asks again only if it cannot have missed
 *   a verdict.
 */
export type Kind = 'write' | 'hold' | 'about' | 'verdict'

/** What is known of every command in the log. */
export interface CommandTraits {
  /** The first machine version that has the command (F5). */
  readonly since: number
  readonly kind: Kind
}

/**
 * A command in the table: its fields, and its possible answers by type, each with its own fields.
 */
export interface Shape extends CommandTraits {
  readonly takes: v.ObjectEntries
  readonly gives: { readonly [type: string]: v.ObjectEntries }
}
export interface Shapes {
  readonly [type: string]: Shape
}

type Fields<E> = E extends v.ObjectEntries ? Readonly<v.InferOutput<v.StrictObjectSchema<E, undefined>>> : never
type Given<G> = { [T in keyof G]: { readonly type: T } & Fields<G[T]> }[keyof G]
type Waiting<C extends Shapes> = { [K in keyof C]: C[K]['kind'] extends 'write' ? never : K }[keyof C]

/** The type of a command in the table; without `K`, of all of them. */
export type CommandOf<C extends Shapes, K extends keyof C = keyof C> = {
  [T in K]: { readonly type: T } & Fields<C[T]['takes']>
}[K]
/** The answers that the table lists for a command. Any command may also get `failed`. */
export type OutcomeOf<C extends Shapes, K extends keyof C = keyof C> = { [T in K]: Given<C[T]['gives']> }[K]
/**
 * The release command, and the answers `queued` and `released`. A primitive has them if any of its
 * commands waits or holds something.
 */
export type ReleaseOf<N extends string, C extends Shapes> = [Waiting<C>] extends [never]
  ? never
  : { readonly type: `${N}.release`; readonly request: number }
export type WaitingOutcomeOf<N extends string, C extends Shapes> = [Waiting<C>] extends [never]
  ? never
  : { readonly type: `${N}.queued` } | { readonly type: `${N}.released` }

/** The refusal of a command, which then has changed nothing. */
export type Failed = Extract<Outcome, { type: 'failed' }>

/** Something that a session holds, or waits for. */
export interface SessionClaim extends CommandTarget {
  /** How long it outlives a silent page, ms (S3). */
  readonly lease: number
  /** The answer that granted it; null while it waits. */
  readonly answer: Outcome | null
  /** The names that it still holds, for a claim that can lose its names one by one. */
  readonly names?: readonly string[]
  /** The names that the holder was asked to give back. */
  readonly recalls?: readonly Recall[]
}

/** Identifies a command by its session and number. */
export interface CommandTarget {
  readonly session: SessionId
  /** The number of the command. */
  readonly request: number
}

/** What a rule gets: the state of the primitive, and the means to change and answer. */
export interface Turn<S, C extends Shapes> {
  /** The state of this primitive. */
  readonly state: S
  /** The whole machine, for reading. */
  readonly machine: MachineState
  /** The index of the entry. */
  readonly index: number
  /** A new fencing token, higher than every token that the room has given (T1). */
  token(): number
  /** Answers a command, within its own entry or in a later one. */
  answer<K extends keyof C>(to: CommandTarget, outcome: OutcomeOf<C, K> | Failed): void
  /** Asks the page that holds this to give it back at once. A snapshot repeats it (`recallOf`). */
  recall(hold: CommandTarget, name: string): void
  /** Takes a claim away while its session lives on. The rules remove it from the state themselves. */
  lose(claim: CommandTarget, reason: LossReason): void
  /** Tells observers that the thing with this name has changed. */
  changed(name: string): void
  /** Null if a write with this fence would be accepted from that session, else the refusal (T2). */
  checkFence(fence: FenceCheck, session: SessionId): Failed | null
  /**
   * Writes a key of the store, which ends with `session` if one is given. Null if it was written,
   * else the refusal: a limit was reached.
   */
  writeKey(key: string, value: Uint8Array, fence: FenceCheck | null, session?: SessionId | null): Failed | null
}

export interface Rules<S, C extends Shapes> {
  /**
   * The initial state of the primitive. `NoInfer` takes the type `S` from the definition's
   * annotation. From a bare `new Map()` TypeScript would infer a map of anything.
   */
  create(): NoInfer<S>
  /**
   * The effect of each command. A refused command must not change anything. A `write` returns its
   * answer. The others call `turn.answer`, now or in a later entry, and return null, or their
   * refusal.
   */
  readonly apply: {
    readonly [K in keyof C]: (
      turn: Turn<S, C>,
      command: CommandOf<C, K>,
      caller: CommandTarget,
    ) => Failed | (C[K]['kind'] extends 'write' ? OutcomeOf<C, K> : null)
  }
  /** Everything that the session holds here or waits for. */
  claims?(state: S, session: SessionId, machine: MachineState): readonly SessionClaim[]
  /**
   * Removes claims that have ended by a release, with their session, or with their lease.
   * `unclean`: the page has crashed or is silent, and has neither released them nor said goodbye.
   */
  ended?(turn: Turn<S, C>, claims: readonly SessionClaim[], unclean: boolean): void
  /** Called at the end of each session, before `ended` removes its claims. `isExpired`: its page was silent. */
  sessionEnds?(turn: Turn<S, C>, session: SessionId, isExpired: boolean): void
  /**
   * Whether a page depends on a living leader here (M6). Default: while any session has a claim.
   */
  isUsed?(state: S): boolean
  /**
   * Whether a waiting request ends too if its page is silent for its lease. The page asks again as
   * soon as it runs. Without this, a sleeping page is granted things that it cannot use.
   */
  readonly waitsExpire?: boolean
  /** Called at the end of each entry that has changed keys of the store. It must not write there. */
  stored?(turn: Turn<S, C>, keys: readonly string[]): void
  /**
   * Whether pages observe this primitive by a prefix of names and of the store's keys. Otherwise
   * they observe one name.
   */
  readonly hasPrefixes?: boolean
  /** The next deadline of this primitive, or null (C1). */
  nextDeadline?(state: S): Deadline | null
  /** Applies what is due. Afterwards `nextDeadline` must return a later deadline, or null. */
  fire?(turn: Turn<S, C>): void
  /**
   * Whether the session holds the thing with this name under exactly this token. If not, a write
   * with this fence is refused (T2).
   */
  holds?(state: S, fence: FenceCheck, session: SessionId): boolean
  /** The thing with this name as a page observes it, as plain data. */
  view?(state: S, name: string, machine: MachineState): unknown
  /**
   * The state as plain data. Equal states must give equal data. Undefined while the state is empty,
   * so that older code can read the snapshot (F5).
   */
  save(state: S): unknown
  /** Restores the state. Throws on data that `save` cannot have produced. */
  load(saved: unknown, machine: MachineState): NoInfer<S>
}

export interface Definition<N extends string, S, C extends Shapes> {
  readonly name: N
  readonly commands: C
  readonly primitive: Primitive<{ readonly type: string }>
  /** The initial state for a new machine. */
  create(): S
  /** The state of this primitive in that machine. */
  in(machine: MachineState): S
}

export function definePrimitive<const N extends string, S, const C extends Shapes>(
  name: N,
  commands: C,
  rules: Rules<S, C>,
): Definition<N, S, C> {
  const partOf = (machine: MachineState) => machine.parts.get(name) as S
  const claimsOf = (machine: MachineState, session: SessionId) =>
    rules.claims?.(partOf(machine), session, machine) ?? []
  const end = (context: Context, claims: readonly SessionClaim[], reason: LossReason, unclean = true): void => {
    if (claims.length === 0) return
    for (const { session, request } of claims) context.events.push({ type: 'lost', session, request, reason })
    rules.ended?.(turnOf(context), claims, unclean)
  }
  const turnOf = (context: Context, answered?: (to: CommandTarget, outcome: Outcome) => boolean): Turn<S, C> => ({
    state: partOf(context.state),
    machine: context.state,
    index: context.index,
    token: () => takeToken(context),
    answer: (to, outcome) => {
      const { session, request } = to
      if (answered?.(to, outcome as Outcome)) return
      context.events.push({ type: 'answered', session, request, outcome: outcome as Outcome })
    },
    recall: ({ session, request }, what) => {
      context.events.push({ type: 'lock.revoked', session, request, ...recallOf(what) })
    },
    lose: ({ session, request }, reason) => {
      context.events.push({ type: 'lost', session, request, reason })
    },
    changed: (what) => {
      context.lateEvents.set(`${name} ${what}`, { type: 'changed', primitive: name, name: what })
    },
    checkFence: (fence, session) => staleness(context, fence, session) as Failed | null,
    writeKey: (key, value, fence, session = null) => write(context, key, { value, fence, session }) as Failed | null,
  })

  /** `revoked` tells the host to leave it to the page to ask again. */
  function expireWaits(context: Context, claims: readonly SessionClaim[]): void {
    const waits = claims.filter(({ answer }) => !answer)
    if (rules.waitsExpire) end(context, waits, 'revoked')
  }

  /** The release command that every primitive with holds or waits has (S9). */
  function release(context: Context, { session }: Caller, request: number): void {
    const claims = claimsOf(context.state, session).filter((claim) => claim.request === request)
    if (claims.length > 0) rules.ended?.(turnOf(context), claims, false)
  }

  function apply(context: Context, caller: Caller, command: { readonly type: string }): Outcome {
    if (!Object.hasOwn(commands, command.type)) {
      release(context, caller, (command as { readonly type: string; readonly request: number }).request)
      return withoutFields(`${name}.released`)
    }
    const target: CommandTarget = { session: caller.session, request: caller.number }
    let answer: Outcome | null = null
    const turn = turnOf(context, ({ session, request }, outcome) => {
      if (session !== target.session || request !== target.request) return false
      answer = outcome
      return true
    })
    const said = rules.apply[command.type as keyof C](turn, command as never, target)
    return (said as Outcome | undefined) ?? answer ?? withoutFields(`${name}.queued`)
  }

  return {
    name,
    commands,
    create: () => rules.create(),
    in: partOf,
    primitive: {
      commands: traitsOf(name, commands),
      apply,
      sessionEnded: (context, session, reason, unclean) => {
        rules.sessionEnds?.(turnOf(context), session, reason === 'expired')
        // Otherwise the worker of a blocked page would repeat the waits in its next session.
        if (reason === 'expired') expireWaits(context, claimsOf(context.state, session))
        end(context, claimsOf(context.state, session), reason, unclean)
      },
      sessionSilent: (context, session, silence) => {
        const over = claimsOf(context.state, session).filter(({ lease }) => lease <= silence)
        // The waits go first, so that the page is not granted what it loses here.
        expireWaits(context, over)
        const holds = over.filter(({ answer }) => answer)
        end(context, holds, 'expired')
      },
      leases: (machine, session) => claimsOf(machine, session).flatMap(({ answer, lease }) => (answer ? [lease] : [])),
      claims: claimsOf,
      isUsed: (machine) =>
        rules.isUsed?.(partOf(machine)) ??
        [...machine.sessions.keys()].some((session) => claimsOf(machine, session).length > 0),
      holds: (machine, fence, session) => rules.holds?.(partOf(machine), fence, session) ?? false,
      view: (machine, what) => rules.view?.(partOf(machine), what, machine) ?? null,
      ...(rules.hasPrefixes && { hasPrefixes: true }),
      stored: (context, keys) => rules.stored?.(turnOf(context), keys),
      nextDeadline: (machine) => rules.nextDeadline?.(partOf(machine)) ?? null,
      fire: (context) => rules.fire?.(turnOf(context)),
      save: (machine) => rules.save(partOf(machine)),
      load: (machine, saved) => {
        if (saved !== undefined) machine.parts.set(name, rules.load(saved, machine))
      },
    },
  }
}

/** The refusal of a command. */
export function refuse(code: Failed['failure']['code'], message: string): Failed {
  return { type: 'failed', failure: { code, message } }
}

/** The recall of a hold that its page is to give back at once, for `SessionClaim.recalls`. */
export function recallOf(name: string): Recall {
  return { name, endsAt: 0, grace: null }
}

/** An answer without fields. The types cannot tell here that this primitive has it. */
function withoutFields(type: string): Outcome {
  return { type } as Outcome
}

/**
 * A new token (T1). Raises the base by 2: neither a lock that this entry has granted before nor any
 * later grant can get the same token.
 */
function takeToken({ state, index }: Context): number {
  const token = state.tokenBase + index + 1
  raiseTokenBase(state, state.tokenBase + 2)
  return token
}

function traitsOf(name: string, commands: Shapes): Record<string, CommandTraits> {
  const waiting = Object.values(commands).filter(({ kind }) => kind !== 'write')
  if (waiting.length === 0) return { ...commands }
  const since = Math.min(...waiting.map((shape) => shape.since))
  return { ...commands, [`${name}.release`]: { since, kind: 'about' } }
}

type Variant = v.StrictObjectSchema<{ type: v.LiteralSchema<string, undefined> }, undefined>

/** The schemas of the primitive's commands, one for each. */
export function commandSchemas({ name, commands }: Definition<string, unknown, Shapes>): Variant[] {
  const own = Object.entries(commands).map(([type, { takes }]) => objectOf(type, takes))
  return isWaitedFor(commands) ? [...own, objectOf(`${name}.release`, { request: positive })] : own
}

/** The schemas of the primitive's answers, one for each. */
export function outcomeSchemas({ name, commands }: Definition<string, unknown, Shapes>): Variant[] {
  const answers = Object.assign({}, ...Object.values(commands).map(({ gives }) => gives)) as Shape['gives']
  const own = Object.entries(answers).map(([type, fields]) => objectOf(type, fields))
  return isWaitedFor(commands) ? [...own, objectOf(`${name}.queued`, {}), objectOf(`${name}.released`, {})] : own
}

function isWaitedFor(commands: Shapes): boolean {
  return Object.values(commands).some(({ kind }) => kind !== 'write')
}

function objectOf(type: string, fields: v.ObjectEntries): Variant {
  return v.strictObject({ type: v.literal(type), ...fields })
}
