/** Draws how costs grow, as SVG files with logarithmic axes. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Growth, Part, Point } from './result.js'

/** The picture's size, px: two fit side by side in a page of the docs. */
const width = 400
const height = 290
/** The edges of the area that the lines lie in, px. The rest holds the title, the legend and the axes' labels. */
const area = { left: 58, right: width - 56, top: 76, bottom: height - 50 } as const
/** The least distance between two labels of sizes, px: the width of `10,000`. */
const labelWidth = 40
/** The least distance between two labels of costs, px: a line of text. */
const labelHeight = 13

/** The picture has a background of its own, so it is readable also where a page's theme is not the system's. */
const style = `
svg { --paper: #fff; --ink: #1f2328; --faint: #59636e; --grid: #e3e7eb; --now: #0969da; --old: #bc4c00 }
@media (prefers-color-scheme: dark) {
  svg { --paper: #0d1117; --ink: #f0f6fc; --faint: #9198a1; --grid: #2a313c; --now: #58a6ff; --old: #f0883e }
}
text { font: 12px system-ui, sans-serif; fill: var(--faint) }
.title { font-size: 14px; font-weight: 600; fill: var(--ink) }
.paper { fill: var(--paper); stroke: var(--grid) }
.grid { stroke: var(--grid) }
.now { color: var(--now) }
.old { color: var(--old) }
.proportion { color: var(--faint); stroke-dasharray: 4 4 }
polyline { fill: none; stroke: currentColor; stroke-width: 2; stroke-linejoin: round }
.proportion polyline { stroke-width: 1 }
circle { fill: currentColor }
.value { fill: currentColor; font-weight: 600; stroke: var(--paper); stroke-width: 3; paint-order: stroke }
`

interface Line {
  readonly kind: 'now' | 'old' | 'proportion'
  readonly name: string
  readonly points: readonly Point[]
}

/** From a value to its coordinate, px. */
type Scale = (value: number) => number

/** Writes `ID.svg` for each growth of these parts, and prints its path, or why there is none. */
export function writePlots(folder: string, parts: readonly Part[]): void {
  const all = parts.flatMap(({ growth = [] }) => growth)
  if (all.length === 0) console.log('\nno plots: none of these sections measures growth')
  for (const growth of all) {
    const file = join(folder, `${growth.id}.svg`)
    const svg = plot(growth)
    console.log(svg === null ? `no plot of ${growth.id}: it needs two sizes with costs above 0` : file)
    if (svg === null) continue
    mkdirSync(folder, { recursive: true })
    writeFileSync(file, svg)
  }
}

/** The text of an SVG file. Null without two points that logarithmic axes can show. */
export function plot(growth: Growth): string | null {
  const lines = linesOf(growth)
  if (lines === null) return null
  const points = lines.flatMap((line) => line.points)
  const sizes = [...new Set(points.map(([size]) => size))].sort((a, b) => a - b)
  const ticks = ticksAround(points.map(([, cost]) => cost))
  const x = logScale(sizes, area.left, area.right)
  const y = logScale(ticks, area.bottom, area.top)
  const title = escaped(`${growth.title}, ${growth.unit}`)
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" role="img">`,
    `<title>${title}, by ${escaped(growth.size)}</title>`,
    `<style>${style}</style>`,
    `<rect class="paper" x="0.5" y="0.5" width="${width - 1}" height="${height - 1}" rx="6"/>`,
    `<text class="title" x="16" y="26">${title}</text>`,
    ...legend(lines),
    ...costAxis(ticks, y),
    ...sizeAxis(sizes, x, growth.size),
    ...lines.map((line) => drawn(line, x, y)).reverse(),
    ...lastValues(lines, x, y),
    '</svg>\n',
  ].join('\n')
}

function linesOf({ points, beside }: Growth): Line[] | null {
  const shown = (all: readonly Point[]): Point[] => all.filter((point) => point.every((n) => n > 0 && n < Infinity))
  const now = shown(points)
  const [first, last] = [now[0], now.at(-1)]
  if (!first || !last || first[0] === last[0]) return null
  const old = shown(beside?.points ?? [])
  return [
    { kind: 'now', name: 'now', points: now },
    ...(beside && old.length > 0 ? [{ kind: 'old', name: beside.release, points: old } as const] : []),
    { kind: 'proportion', name: 'in proportion', points: [first, [last[0], (first[1] * last[0]) / first[0]]] },
  ]
}

/** Round values from below the least to above the greatest: powers of ten, with 2 and 5 between if they are few. */
function ticksAround(values: readonly number[]): number[] {
  const [least, greatest] = [Math.min(...values), Math.max(...values)]
  const steps = greatest / least > 100 ? [1] : [1, 2, 5]
  const round: number[] = []
  for (let power = Math.floor(Math.log10(least)) - 1; power <= Math.log10(greatest) + 1; power += 1)
    round.push(...steps.map((step) => Number(`${step}e${power}`)))
  const from = round.filter((tick) => tick < least).length - 1
  return round.slice(from, round.findIndex((tick) => tick >= greatest) + 1)
}

function logScale(values: readonly number[], from: number, to: number): Scale {
  const [least, greatest] = [Math.min(...values), Math.max(...values)]
  return (value) => Math.round(from + ((to - from) * Math.log(value / least)) / Math.log(greatest / least))
}

function legend(lines: readonly Line[]): string[] {
  return lines.map(({ kind, name }, i) => {
    const left = 16 + i * 78
    const sample = `<polyline points="${left},44 ${left + 20},44"/>`
    return `<g class="${kind}">${sample}<text x="${left + 26}" y="48">${escaped(name)}</text></g>`
  })
}

function costAxis(ticks: readonly number[], y: Scale): string[] {
  return ticks.flatMap((tick) => [
    `<path class="grid" d="M${area.left} ${y(tick) + 0.5}H${area.right}"/>`,
    `<text x="${area.left - 8}" y="${y(tick) + 4}" text-anchor="end">${costText(tick)}</text>`,
  ])
}

function sizeAxis(sizes: readonly number[], x: Scale, name: string): string[] {
  const labelled: number[] = []
  for (const size of [...sizes].reverse())
    if (labelled.every((other) => x(other) - x(size) >= labelWidth)) labelled.push(size)
  const centered = (at: number, below: number, text: string): string =>
    `<text x="${at}" y="${area.bottom + below}" text-anchor="middle">${text}</text>`
  return [
    ...labelled.map((size) => centered(x(size), 18, size.toLocaleString('en'))),
    centered((area.left + area.right) / 2, 37, `${escaped(name)} (both axes logarithmic)`),
  ]
}

function drawn({ kind, points }: Line, x: Scale, y: Scale): string {
  const line = `<polyline points="${points.map(([size, cost]) => `${x(size)},${y(cost)}`).join(' ')}"/>`
  const dots = points.map(([size, cost]) => `<circle cx="${x(size)}" cy="${y(cost)}" r="3"/>`)
  return `<g class="${kind}">${line}${kind === 'proportion' ? '' : dots.join('')}</g>`
}

/** The last cost of each measured line, to the right of its point. Of two that would overlap, the lower one moves down. */
function lastValues(lines: readonly Line[], x: Scale, y: Scale): string[] {
  const ends = lines
    .filter(({ kind }) => kind !== 'proportion')
    .flatMap(({ kind, points }) => points.slice(-1).map(([size, cost]) => ({ kind, size, cost })))
    .sort((a, b) => b.cost - a.cost)
  return ends.map(({ kind, size, cost }, i) => {
    const higher = ends[i - 1]
    const at = Math.max(y(cost), higher?.size === size ? y(higher.cost) + labelHeight : 0)
    return `<text class="value ${kind}" x="${x(size) + 8}" y="${at + 4}">${costText(cost)}</text>`
  })
}

/** Three digits at most, as in `0.25`, `78.1K` and `1M`. */
function costText(cost: number): string {
  return cost.toLocaleString('en', { notation: 'compact', maximumSignificantDigits: 3 })
}

function escaped(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')
}
