/** Puts the results of a release beside those of today's code. */
import type { Growth, Part, Row, Table } from './result.js'

/** What a section has measured. */
export type Results = Required<Omit<Part, 'id' | 'title'>>

/** Pairs rows and growth by their ids, and tables by their order. Figures that only the release has are left out. */
export function beside(present: Partial<Part>, release: string, released: Partial<Part>): Results {
  const named = (lines: readonly string[] = []): string[] => lines.map((line) => `${release}: ${line}`)
  const rows = (present.rows ?? []).map((row): Row => {
    const old = released.rows?.find(({ id }) => id === row.id)
    return old ? { ...row, beside: { release, samples: old.samples, ...(old.limit && { limit: old.limit }) } } : row
  })
  const growth = (present.growth ?? []).map((one): Growth => {
    const old = released.growth?.find(({ id }) => id === one.id)
    return old ? { ...one, beside: { release, points: old.points } } : one
  })
  return {
    rows,
    growth,
    tables: (present.tables ?? []).map((table, i) => tableBeside(table, release, released.tables?.[i])),
    notes: [...(present.notes ?? []), ...named(released.notes)],
    problems: [...(present.problems ?? []), ...named(released.problems)],
  }
}

/** Each row is followed by the release's next row with the same first cell, and by the ratios of their numbers. */
function tableBeside({ head, rows }: Table, release: string, released: Table | undefined): Table {
  const unpaired = [...(released?.rows ?? [])]
  const paired = rows.flatMap((row) => {
    const at = unpaired.findIndex(([label]) => label === row[0])
    if (at < 0) return [row]
    const old = unpaired.splice(at, 1).flat().slice(1)
    const ratios = old.map((cell, i) => ratioOf(numberOf(row[i + 1]), numberOf(cell)))
    return [row, [`  ${release}`, ...old], [`  now / ${release}`, ...ratios]]
  })
  return { head, rows: paired }
}

/** NaN unless the cell is one number, such as `4,096` or `0.25`. */
function numberOf(cell = ''): number {
  return /^-?\d{1,3}(,?\d{3})*(\.\d+)?$/.test(cell) ? Number(cell.replaceAll(',', '')) : Number.NaN
}

/** With two decimals, or two digits if it is small. Empty if there is no ratio. */
export function ratioOf(present: number, released: number): string {
  const ratio = present / released
  if (!Number.isFinite(ratio) || ratio < 0) return ''
  return ratio > 0 && ratio < 0.1 ? ratio.toPrecision(2) : ratio.toFixed(2)
}
