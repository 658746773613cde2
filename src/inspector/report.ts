/** The panel as plain text for a bug report: without values, and in a private room without names. */
import { logText } from '../shared/log-text.js'
import type { RoomReader } from './reader.js'
import { sections } from './sections.js'
import { findingsOf, headlineOf } from './summary.js'
import { cut, type Piece, type Text } from './text.js'

/** `browser` is the user agent. */
export function reportOf(reader: RoomReader, browser: string): string {
  const { room } = reader
  const isPrivate = room.settings.hasSecret
  /** A name keeps its number throughout the report, so that a wait can be followed to its holder. */
  const numbers = new Map<string, number>()
  const writePiece = (piece: Piece): string => {
    if (typeof piece === 'string') return piece.replaceAll('\n', '; ')
    if ('value' in piece) return '(omitted)'
    if (!isPrivate) return cut(piece.name)
    if (!numbers.has(piece.name)) numbers.set(piece.name, numbers.size + 1)
    return `#${numbers.get(piece.name)}`
  }
  const write = (text: Text): string => text.map((piece) => logText(writePiece(piece))).join('')
  const lines = [`Comity room ${write([{ name: room.name }])}: ${headlineOf(room).text}`, logText(browser)]
  if (reader.filter) lines.push('A filter is set, so the tables are not complete.')
  for (const { cause, remedy } of findingsOf(reader)) lines.push(write(remedy ? [...cause, ` ${remedy}`] : cause))
  for (const { title, read } of sections) {
    const { columns, rows, total } = read(reader)
    if (total === 0) continue
    lines.push('', `${title} (${total})`, columns.join(' | '), ...rows.map((row) => row.map(write).join(' | ')))
  }
  return `${lines.join('\n')}\n`
}
