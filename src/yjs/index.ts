export type { Flushed } from './audience.js'
export { GuestProvider, type GuestProviderEvents } from './guest-provider.js'
export { ComityProvider, type ProviderEvents, type ProviderOptions } from './provider.js'
