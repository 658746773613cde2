/** Merges two texts that were made of one, by sentences and lines (N13). */
import { diffArrays } from './diff.js'
import { withLineEndsOf } from './line-ends.js'

/** What stands where both have changed the same place. */
export type Side = 'current' | 'unsaved' | 'both'

export interface MergedText {
  readonly value: string
  /** The number of places that both have changed. */
  readonly overlaps: number
}

/** One side has replaced the parts of the base from `from` until `to`. */
interface Hunk {
  readonly side: 0 | 1
  readonly from: number
  to: number
  readonly parts: string[]
}

/** Parts on which both agree, or the current and the unsaved ones of an overlap. */
type Block = readonly [string[]] | readonly [string[], string[]]

/** Most parts that one side may add and remove. It bounds the time, which grows with its square. */
const editsMax = 1_000

export function mergeText(base: string, current: string, unsaved: string, side: Side): MergedText {
  const [old, one, other] = [partsOf(base), partsOf(current), partsOf(unsaved)]
  const fine = blocksOf(old, one, other)
  const blocks = fine && isSound(fine, one, other) ? fine : asOneOverlap(one, other)
  const hasLines = `${current}${unsaved}`.includes('\n')
  const texts = blocks.map(([first, second], i) => {
    if (!second || side === 'current') return first.join('')
    if (side === 'unsaved') return second.join('')
    // Two versions of a whole line get a line each, and those of a sentence stay in their line.
    const around = [blocks[i - 1]?.[0].at(-1), blocks[i + 1]?.[0][0]]
    return joined(first.join(''), second.join(''), hasLines && !around.some((gap) => gap?.startsWith(' ')) ? '\n' : ' ')
  })
  return { value: withLineEndsOf(current, texts.join('')), overlaps: blocks.filter(([, second]) => second).length }
}

/** Sentences, and the gaps between them. A gap is a part of its own, so a new sentence leaves the one before it as it is. */
export function partsOf(text: string): string[] {
  return text.replaceAll('\r\n', '\n').match(/\n| +|[^\n]+?(?:[.!?](?= +\D)|[。！？]|(?=\n)|$)/g) ?? []
}

/** Changes that only a gap parts are one hunk, since a gap matches any other. */
function hunksOf(base: string[], parts: string[], side: 0 | 1): Hunk[] | undefined {
  const changes = diffArrays(base, parts, { maxEditLength: editsMax })
  const hunks: Hunk[] = []
  let at = 0
  for (const { added, removed, value } of changes ?? []) {
    const from = at
    if (!added) at += value.length
    if (!added && !removed) continue
    const between = base.slice(hunks.at(-1)?.to, from)
    if (hunks.length === 0 || between.some((part) => part.trim())) hunks.push({ side, from, to: from, parts: [] })
    const hunk = hunks.at(-1) as Hunk
    hunk.parts.push(...base.slice(hunk.to, from), ...(added ? value : []))
    hunk.to = at
  }
  return changes && hunks.flatMap((hunk) => bySentence(base, hunk))
}

/** A hunk that has kept all its gaps has changed each sentence in its place. */
function bySentence(base: string[], hunk: Hunk): Hunk[] {
  const { side, from, to, parts } = hunk
  const isInPlace = (part: string, i: number): boolean =>
    part.trim() ? Boolean(base[from + i]?.trim()) : part === base[from + i]
  if (parts.length !== to - from || !parts.every(isInPlace)) return [hunk]
  return parts.flatMap((part, i) =>
    part === base[from + i] ? [] : { side, from: from + i, to: from + i + 1, parts: [part] },
  )
}

/** Undefined if a side has changed too much. */
function blocksOf(base: string[], current: string[], unsaved: string[]): Block[] | undefined {
  const [first, second] = [hunksOf(base, current, 0), hunksOf(base, unsaved, 1)]
  if (!first || !second) return undefined
  const groups: { readonly from: number; to: number; readonly hunks: Hunk[] }[] = []
  for (const hunk of [...first, ...second].sort((a, b) => a.from - b.from || a.to - b.to)) {
    const last = groups.at(-1)
    const isAtOnePlace = last?.from === hunk.from && last.to === hunk.to
    if (last && (hunk.from < last.to || isAtOnePlace)) Object.assign(last, { to: Math.max(last.to, hunk.to) })
    else groups.push({ from: hunk.from, to: hunk.to, hunks: [] })
    groups.at(-1)?.hunks.push(hunk)
  }
  const blocks: Block[] = []
  let at = 0
  for (const { from, to, hunks } of groups) {
    const [one = [], other = []] = [0, 1].map((side) =>
      applied(
        base,
        from,
        to,
        hunks.filter((hunk) => hunk.side === side),
      ),
    )
    const isAgreed = hunks.length === 1 || one.join('') === other.join('')
    blocks.push([base.slice(at, from)], isAgreed ? [hunks[0]?.side ? other : one] : [one, other])
    at = to
  }
  return [...blocks, [base.slice(at)]]
}

function applied(base: string[], from: number, to: number, hunks: readonly Hunk[]): string[] {
  const parts = hunks.flatMap((hunk, i) => [...base.slice(hunks[i - 1]?.to ?? from, hunk.from), ...hunk.parts])
  return [...parts, ...base.slice(hunks.at(-1)?.to ?? from, to)]
}

/**
 * Whichever side wins, no sentence may be glued to another, stand more often than in either text, or less often. That
 * happens when both move one sentence, or when equal lines make a difference ambiguous.
 */
function isSound(blocks: readonly Block[], current: string[], unsaved: string[]): boolean {
  const [one, other] = [countsOf(current), countsOf(unsaved)]
  return [0, -1].every((side) => {
    const counts = countsOf(partsOf(blocks.flatMap((block) => block.at(side) ?? []).join('')))
    return [...counts.keys(), ...one.keys()].every((part) => {
      const [count = 0, a = 0, b = 0] = [counts.get(part), one.get(part), other.get(part)]
      return count <= Math.max(a, b) && count >= Math.min(a, b)
    })
  })
}

function countsOf(parts: readonly string[]): Map<string, number> {
  const counts = new Map<string, number>()
  for (const part of parts.map((one) => one.trim())) if (part) counts.set(part, (counts.get(part) ?? 0) + 1)
  return counts
}

function asOneOverlap(one: string[], other: string[]): Block[] {
  const shorter = Math.min(one.length, other.length)
  let [start, end] = [0, 0]
  while (start < shorter && one[start] === other[start]) start += 1
  while (end < shorter - start && one.at(-1 - end) === other.at(-1 - end)) end += 1
  const middle = (parts: string[]): string[] => parts.slice(start, parts.length - end)
  return [[one.slice(0, start)], [middle(one), middle(other)], [one.slice(one.length - end)]]
}

function joined(first: string, second: string, lineEnd: string): string {
  if (!first.trim() || second.startsWith(`${first} `)) return second
  if (!second.trim() || first === second || first.startsWith(`${second} `)) return first
  if (/\s$/.test(first) || /^\s/.test(second)) return first + second
  return first + lineEnd + second
}
