/** Programs of different releases that use one type, which all have to compile. Never run. */
import { type ForgetIfSavedOptions, type ForgetOptions, forget, type Room } from '../../src/index.js'
import { type Mailbox, type MailboxOptions, mailbox } from '../../src/mailbox/index.js'
import { type ReducerError, type ReplicateOptions, type Rules, replicate } from '../../src/reducer/index.js'
import {
  createSignalingServer,
  defaultSignalingLimits,
  type KeepLimits,
  type SignalingLimits,
  type SignalingServer,
} from '../../src/signaling/index.js'
import type { ComityProvider, ProviderEvents } from '../../src/yjs/index.js'

export class ListenersOf030 implements ProviderEvents {
  sync(): void {}
  status(): void {}
  error(): void {}
}

export function buildsAs030(): ProviderEvents {
  const limits: KeepLimits = { rooms: 2, openRooms: 5, bytes: 1e9, lingerMs: 1000 }
  void createSignalingServer({ keep: { directory: 'rooms', limits } })
  return { sync() {}, status() {}, error() {} }
}

export function readsAs040(provider: ComityProvider, events: ProviderEvents, limits: KeepLimits): number[] {
  const listener: ProviderEvents['synced'] = ({ synced }) => events.sync(synced)
  const event: Parameters<ProviderEvents['synced']>[0] = { synced: true }
  provider.on('synced', listener)
  provider.off('synced', events.synced)
  provider.once('synced', ({ synced }) => events.sync(synced))
  events.synced(event)
  const all: ProviderEvents = { ...events, synced: ({ synced }) => events.sync(synced) }
  // @ts-expect-error the listener gets an object
  all.synced(true)
  const server: SignalingLimits = { ...defaultSignalingLimits, rooms: 1 }
  void createSignalingServer({ limits: server })
  // @ts-expect-error the option has the exact type
  void createSignalingServer({ keep: { directory: 'rooms', limits: { documents: 'many' } } })
  // @ts-expect-error no such limit
  limits.document
  return [limits.documents, limits.documentBytes / 2, server.turnCredentialMs]
}

type Wide = 'move' | 'chat'

export function dispatchesSomeActionsOf040(
  room: Room,
  rules: Rules<number, Wide>,
  all: ReplicateOptions<number, Wide>,
) {
  const narrow: Rules<number, 'chat'> = rules
  const spread = replicate<number, 'chat'>(room, 'game', { ...rules, onError() {} })
  return [spread, ...[rules, all, narrow].map((given) => replicate<number, 'chat'>(room, 'game', given))]
}

export function namesWrongActionsOf050(room: Room, { initial, reduce }: Rules<number, Wide>) {
  // @ts-expect-error `online` has to return an action
  replicate<number, Wide>(room, 'game', { initial, reduce, online: () => 'jump' })
  // @ts-expect-error `migrateAction` has to return an action
  replicate<number, Wide>(room, 'game', { initial, reduce, migrateAction: () => 'jump' })
}

export function testsItsRulesOf050(rules: Rules<number, Wide>): number {
  return rules.reduce(0, 'move', { user: 'ada', time: 0, random: () => 0 })
}

export function namesEachFaultOf040({ reason }: ReducerError): number {
  const ofReduce = { async: 1, mutation: 1, 'no-state': 1, random: 1, 'bad-state': 1 }
  return { ...ofReduce, diverged: 2, 'foreign-key': 3, unreadable: 3 }[reason]
}

interface RulesWithDiceOf050 extends Rules<number, Wide> {
  readonly dice: number
}

export function hasOwnFieldsOf050(room: Room, rules: RulesWithDiceOf050) {
  return replicate(room, 'game', rules)
}

export function readsDiceOf060({ dice }: Rules<number, Wide>): 'secret' | undefined {
  return dice
}

export function readsOptionsOf050(options: Parameters<typeof replicate<number, Wide>>[2]): Wide | undefined {
  const online: Parameters<typeof replicate>[2]['online'] = options.online
  return online ? options.online?.([]) : options.migrateAction?.('old', 0)
}

export const wrapsReplicateOf060: typeof replicate = (room, name, options) => replicate(room, `app/${name}`, options)

export function stubsServerOf070({ metrics, withRoom }: SignalingServer): typeof createSignalingServer {
  const stub: SignalingServer = { url: '', stunPort: null, metrics, withRoom, async close() {}, async removeUser() {} }
  return async () => stub
}

export async function usesServerOf070(server: SignalingServer): Promise<void> {
  const name: string = await server.withRoom('room', ({ name }) => name)
  return server.removeUser(name, 'ann')
}

export async function usesServerOf080(server: SignalingServer): Promise<void> {
  const { needsRecovery } = await server.removeUser('room', 'ann')
  if (needsRecovery) await server.deleteRoom('room')
}

export const mapsServersAs0110 = (servers: string[]): Mailbox[] => [
  ...servers.map(mailbox),
  ...Array.from(servers, mailbox),
]

export const wrapsMailboxOf0110: typeof mailbox = (where) => mailbox(where)

export const wrapsMailboxOf0120: typeof mailbox = (where, options) => mailbox(where, { ...options, witness: false })

export function passesMailboxOptionsOf0120(given: Parameters<typeof mailbox>): MailboxOptions | undefined {
  mailbox(...given)
  mailbox('/signal', {} as MailboxOptions)
  // @ts-expect-error the options are an object
  mailbox('/signal', true)
  return given[1]
}

export const wrapsForgetOf0110: (typeof forget)[] = [
  (room, options) => (options.acceptDataLoss ? forget(room, options) : Promise.resolve()),
  (room, { acceptDataLoss }) => forget(`app/${room}`, { acceptDataLoss }),
]

export const wrapsForgetOf0120: (typeof forget)[] = [
  (room, options) => forget(room, 'ifSaved' in options ? { ifSaved: options.ifSaved } : options),
  (room, options) => forget(room, 'acceptDataLoss' in options ? (options satisfies ForgetOptions) : { ifSaved: true }),
  (room: string, options: ForgetOptions | ForgetIfSavedOptions) => forget(room, options),
]

export async function forgetsAs0120(given: Parameters<typeof forget>): Promise<void> {
  await forget(...given)
  await forget('room', { acceptDataLoss: true, ifSaved: true })
  // @ts-expect-error one of the two options is required
  await forget('room', {})
}
