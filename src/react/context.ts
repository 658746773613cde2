import { type Context, createContext, useContext } from 'react'
import type { Room } from '../client/room.js'
import type { DeclaredPresence, DeclaredState } from '../shared/register.js'

/** The types `state` and `presence` for the hooks alone, by module augmentation. `Register` of `comity` types `join` too. */
// biome-ignore lint/suspicious/noEmptyInterface: only an interface can be augmented
export interface Register {}

export type RegisteredState = Register extends { state: infer P } ? P : DeclaredState
export type RegisteredPresence = Register extends { presence: infer S } ? S : DeclaredPresence
export type RegisteredRoom = Room<RegisteredState, RegisteredPresence>

/** A hook that needs a room was called in a component that has no `RoomProvider` above it. */
export class MissingProviderError extends Error {
  override readonly name = 'MissingProviderError'

  constructor(hook: string) {
    super(`${hook}() needs a <RoomProvider> above its component. The provider's fallback has no room yet`)
  }
}

export const RoomContext: Context<RegisteredRoom | null> = createContext<RegisteredRoom | null>(null)

/** The room of the nearest provider. Throws `MissingProviderError` without one. */
export function useRoom(): RegisteredRoom {
  return useRoomFor('useRoom')
}

/** As `useRoom`, with an error that names the hook that the app has called. */
export function useRoomFor(hook: string): RegisteredRoom {
  const room = useContext(RoomContext)
  if (!room) throw new MissingProviderError(hook)
  return room
}
