export type { Flushed } from './audience.js'
export { ComityProvider, type ProviderEvents, type ProviderOptions } from './provider.js'
