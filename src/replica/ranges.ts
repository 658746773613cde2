/**
 * How two large replicas find the few items in which they differ (range-based set reconciliation).
 * Each clock entry, tip and version has a place on a line. The asker cuts the line into ranges and
 * sends a digest of each. It cuts those that differ again, until they are small enough to list.
 * Each outline covers the whole line, so neither side remembers anything between the rounds, and
 * updates may arrive meanwhile.
 */
import { type Author, authorOf, type Dot, numberOf } from './batch.js'
import { hashesOf, hashOf, type Seen } from './replica.js'

/** Items of a replica, without values. */
export interface Items {
  readonly clock: ReadonlyMap<Author, Seen>
  readonly tips: ReadonlySet<Dot>
  readonly versions: { keys(): Iterable<Dot> }
}

/** A range begins where the one before it ends. The last one ends at `lineEnd`. */
export interface Range {
  readonly end: number
  /** Of the asker's items in this range. Null: they are listed. */
  readonly digest: number | null
}

/** What an asker tells of its replica. */
export interface Outline {
  /** How many outlines came before this one in the same comparison. */
  readonly round: number
  readonly ranges: readonly Range[]
  /** All items of the ranges without a digest. */
  readonly listed: Items & { readonly versions: ReadonlySet<Dot> }
}

/** What the answerer has found of a range. */
export interface Finding {
  readonly end: number
  readonly is: 'equal' | 'different' | 'listed'
}

/** Places of one author. They lie together, so that a page that writes on stays in its range. */
const authorWidth = 2 ** 16
/** All places are below this. Part of the protocol, like the hashes. */
export const lineEnd = 2 ** 24 * authorWidth
/** Into how many parts a range is cut, and how many items a part may list. With 8,192 items that makes four rounds. */
const parts = 12
/** A replica of at most this many items lists them at once: about 1 KB, and one round trip. */
const smallMax = 64
/** If more ranges than this differ, further digests would cost more than the items. */
const differentMax = 48
/** After this many rounds the asker lists everything, since updates keep changing other ranges. */
const roundsMax = 10

/** The first outline of a comparison. */
export function firstOutline(mine: Items): Outline {
  const places = placesOf(mine)
  return outlineOf(mine, 0, places.length <= smallMax ? [{ end: lineEnd, isListed: true }] : cut(places, lineEnd))
}

/** The outline after the findings about the outline of that round. */
export function nextOutline(mine: Items, round: number, findings: readonly Finding[]): Outline {
  if (round + 1 >= roundsMax) return outlineOf(mine, roundsMax, [{ end: lineEnd, isListed: true }])
  const places = findings.map((): number[] => [])
  for (const place of placesOf(mine)) places[indexOf(findings, place)]?.push(place)
  const isMuch = findings.filter(({ is }) => is === 'different').length > differentMax
  const plan = findings.flatMap(({ end, is }, i) =>
    is === 'different' && !isMuch ? cut(places[i] ?? [], end) : [{ end, isListed: is !== 'equal' }],
  )
  return outlineOf(mine, round + 1, plan)
}

/** Compares an outline with this replica. Null if only listed ranges can differ, so that `deltaFor` can answer. */
export function findingsOf(mine: Items, { ranges }: Outline): Finding[] | null {
  if (ranges.every(({ digest }) => digest === null)) return null
  const digests = digestsOf(mine, ranges)
  const findings: Finding[] = []
  for (const [i, { end, digest }] of ranges.entries()) {
    const is = digest === null ? 'listed' : digest === digests[i] ? 'equal' : 'different'
    if (is !== 'different' && findings.at(-1)?.is === is) findings.pop()
    findings.push({ end, is })
  }
  return findings.some(({ is }) => is === 'different') ? findings : null
}

/** Whether the outline lists that author's clock entry, if the asker has one. */
export function listsAuthor({ ranges }: Pick<Outline, 'ranges'>, author: Author): boolean {
  return ranges[indexOf(ranges, placeOf(author, 0))]?.digest === null
}

interface Planned {
  readonly end: number
  readonly isListed: boolean
}

/** Cuts a range with these sorted places into parts with equally many. */
function cut(places: readonly number[], end: number): Planned[] {
  const ends = new Set(Array.from({ length: parts }, (_, i) => places[Math.floor((i * places.length) / parts)] ?? end))
  ends.delete(places[0] ?? end)
  if (places.length <= parts || ends.size === 0) return [{ end, isListed: true }]
  return [...ends, end].map((one) => ({ end: one, isListed: false }))
}

function outlineOf(mine: Items, round: number, plan: readonly Planned[]): Outline {
  const digests = digestsOf(mine, plan)
  const ranges = plan.map(({ end, isListed }, i) => ({ end, digest: isListed ? null : (digests[i] ?? 0) }))
  const listedOf = (dots: Iterable<Dot>) =>
    new Set([...dots].filter((dot) => plan[indexOf(plan, placeOfDot(dot))]?.isListed))
  const clock = new Map([...mine.clock].filter(([author]) => listsAuthor({ ranges }, author)))
  return { round, ranges, listed: { clock, tips: listedOf(mine.tips), versions: listedOf(mine.versions.keys()) } }
}

/** For each range the sum of its items' hashes, in 32 bits. */
function digestsOf({ clock, tips, versions }: Items, ranges: readonly { readonly end: number }[]): Uint32Array {
  const digests = new Uint32Array(ranges.length)
  const add = (place: number, hash: number) => {
    const index = indexOf(ranges, place)
    digests[index] = (digests[index] ?? 0) + hash
  }
  for (const [author, seen] of clock) add(placeOf(author, 0), hashesOf(author, seen).high)
  for (const dot of tips) add(placeOfDot(dot), hashOf(`t${dot}`))
  for (const dot of versions.keys()) add(placeOfDot(dot), hashOf(`v${dot}`))
  return digests
}

function placesOf({ clock, tips, versions }: Items): number[] {
  const places = [...clock.keys()].map((author) => placeOf(author, 0))
  for (const dot of [...tips, ...versions.keys()]) places.push(placeOfDot(dot))
  return places.sort((a, b) => a - b)
}

function placeOf(author: Author, number: number): number {
  return (hashOf(author) >>> 8) * authorWidth + (number % authorWidth)
}

function placeOfDot(dot: Dot): number {
  return placeOf(authorOf(dot), numberOf(dot))
}

/** The index of the range that has the place. */
function indexOf(ranges: readonly { readonly end: number }[], place: number): number {
  let [low, high] = [0, ranges.length - 1]
  while (low < high) {
    const middle = (low + high) >>> 1
    if (place < (ranges[middle]?.end ?? lineEnd)) high = middle
    else low = middle + 1
  }
  return low
}
