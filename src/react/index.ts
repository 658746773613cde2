'use client'

/** A provider and hooks for React 18 and 19. See docs/guide/react.md. */
export { useChannel } from './channel.js'
export { MissingProviderError, type Register, useRoom } from './context.js'
export { type GuestGameView, useGuestGame } from './guest-game.js'
export { type Held, useHold, useLock } from './hold.js'
export { useObservable, useStatus } from './observable.js'
export { RoomProvider, type RoomProviderProps } from './provider.js'
export { type ReplicatedView, useReplicated } from './replicated.js'
export type { UseReplicatedOptions } from './shared-reducer.js'
export { useVariable } from './variable.js'
export { useWaiting } from './waiting.js'
