import { nostr } from '../../../src/nostr/index.js'

declare global {
  interface Window {
    nostr: typeof nostr
  }
}

window.nostr = nostr
