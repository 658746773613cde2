/** Random ids, for pages, workers and Node. */
import { base64UrlOf } from './base64.js'

/** 128 random bits as base64 for URLs. */
export function randomText(): string {
  return base64UrlOf(crypto.getRandomValues(new Uint8Array(16)))
}
