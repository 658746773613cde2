/** The figures of rooms of several sizes, as a table and as growth. */
import type { Growth, Part } from './result.js'

/** The title and the unit of each figure. */
const kinds = {
  'all-join': ['All join', 'ms'],
  'all-join-links': ['Links opened while all join', 'links'],
  join: ['One more peer joins', 'ms'],
  'join-page': ['One more page joins', 'ms'],
  'join-bytes': ['Traffic of all peers for one join', 'KB'],
  lock: ['A learner acquires a lock', 'ms'],
  'lock-messages': ['The leader sends for one lock', 'messages'],
  'idle-messages': ['The idle leader sends', 'messages a second'],
  'leader-links': ['Links of the leader', 'links'],
  links: ['The whole room has', 'links'],
  spread: ['A variable spreads to all', 'ms'],
  'spread-messages': ['All peers send for one variable', 'messages'],
} as const

export type Figures = Partial<Record<keyof typeof kinds, number>>

/** `prefix` begins the ids of the growth. `bySize` has the number of peers of each room, the smallest first. */
export function crowdFigures(
  prefix: string,
  size: string,
  bySize: ReadonlyMap<number, Figures>,
): Pick<Part, 'tables' | 'growth'> {
  const growth = Object.entries(kinds).flatMap(([id, [title, unit]]): Growth[] => {
    const points = [...bySize].flatMap(([peers, figures]) => {
      const cost = figures[id as keyof Figures]
      return cost === undefined ? [] : [[peers, Math.round(cost * 10) / 10] as const]
    })
    return points.length > 0 ? [{ id: `${prefix}-${id}`, title, size, unit, points }] : []
  })
  const rows = growth.map(({ title, unit, points }) => [`${title}, ${unit}`, ...points.map(([, cost]) => String(cost))])
  return { growth, tables: [{ head: [size, ...[...bySize.keys()].map(String)], rows }] }
}
