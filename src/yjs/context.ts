import type { ComityError } from '../client/errors.js'
import type { Clock } from '../shared/instant.js'
import type { Content, Yjs } from './content.js'

/** What the parts of a provider, or of a kept document, share while it is connected. */
export interface Context {
  /** The document's name, for messages. */
  readonly name: string
  readonly clock: Clock
  /** Aborts when the part has to stop. */
  readonly signal: AbortSignal
  fail(error: ComityError): void
}

export interface DocumentContext extends Context {
  readonly yjs: Yjs
  /** Replaced when a destroyed provider still flushes. */
  content: Content
}
