export { ComityProvider, type ProviderEvents, type ProviderOptions } from './provider.js'
