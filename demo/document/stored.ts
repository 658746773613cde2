/** What the store has of a paragraph. Other peers wrote it, so it is checked. */
import type { Value } from '../../src/index.js'
import { type Person, parsePerson } from '../frame/person.js'
import type { Part } from './content.js'

export interface Stored {
  readonly text: string
  /** The last person who changed the text; null for the text that the page came with. */
  readonly by: Person | null
}

/** The last grant of a paragraph's lock for editing. */
export interface Grant {
  /** Counted from 1. */
  readonly number: number
  readonly token: number
}

/** Without a valid text the paragraph is as the page came with it. */
export function parseStored(value: Value, part: Part): Stored {
  const { text, by } = fieldsOf(value)
  return typeof text === 'string' ? { text, by: parsePerson(by) } : { text: part.text, by: null }
}

/** Null before the first grant. */
export function parseGrant(value: Value): Grant | null {
  const { number, token } = fieldsOf(value)
  const isCount = typeof number === 'number' && Number.isSafeInteger(number) && number > 0
  return isCount && typeof token === 'number' ? { number, token } : null
}

function fieldsOf(value: Value): Record<string, unknown> {
  return (typeof value === 'object' && value !== null ? value : {}) as Record<string, unknown>
}
