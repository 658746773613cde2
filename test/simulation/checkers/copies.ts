/** Opens a mailbox's copy, and names its content by values alone. It uses none of the product's comparisons. */
import { applyUpdate, Doc } from 'yjs'
import type { Letter } from '../../../src/host/mail/mail.js'
import { decodeMachine, type MachineState } from '../../../src/machine/machine.js'
import type { Content } from '../../../src/mailbox/copies/seal.js'
import { decodeMessage } from '../../../src/replica/message.js'
import { decode } from '../../../src/shared/codec.js'
import type { Lineage } from '../../../src/storage/storage.js'

/** A note is a text that a page writes once, to one of these places, and that no page changes or deletes. */
export const places = ['store', 'variable', 'game', 'plan', 'diary'] as const
/** `plan` and `diary` are Yjs documents. */
export type Place = (typeof places)[number]

export interface OpenCopy {
  readonly lineage: Lineage
  readonly machine: MachineState
  readonly notes: ReadonlySet<string>
}

/** The text of a note. `id` has no `>`. */
export function noteOf(place: Place, id: string): string {
  return `<${place} ${id}>`
}

/** The notes in these texts or encoded values. */
export function notesIn(parts: readonly (string | Uint8Array)[]): string[] {
  const pattern = new RegExp(`<(${places.join('|')}) [^>]+>`, 'g')
  return parts.flatMap(
    (part) => (typeof part === 'string' ? part : new TextDecoder().decode(part)).match(pattern) ?? [],
  )
}

export function openCopy(content: Content): OpenCopy {
  const { lineage, data, variables, games } = decode(content.letter) as Letter
  const machine = decodeMachine(data)
  const message = decodeMessage(variables)
  const versions = message?.type === 'delta' ? message.delta.versions.values() : []
  const values = [...machine.store.items.values(), ...versions, ...games].flatMap(({ value }) => value ?? [])
  const texts = content.documents.map(([, updates]) => {
    const doc = new Doc()
    for (const update of updates) applyUpdate(doc, update)
    return doc.getText().toString()
  })
  return { lineage, machine, notes: new Set(notesIn([...values, ...texts])) }
}
