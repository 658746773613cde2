import { JSDOM } from 'jsdom'
import { expect, test } from 'vitest'
import { plot } from './plot.js'
import type { Growth, Point } from './result.js'

const growthOf = (...points: Point[]): Growth => ({ id: 'heap', title: 'Heap', size: 'rooms', unit: 'MB', points })

/** Throws unless the plot is well-formed XML. */
function parsed(growth: Growth): Document {
  return new JSDOM(plot(growth) ?? '', { contentType: 'image/svg+xml' }).window.document
}

/** The coordinates of that line's points. The first group of its kind is the legend's. */
function coordinates(picture: Document, kind: string): number[][] {
  const points = picture.querySelectorAll(`.${kind} polyline`)[1]?.getAttribute('points') ?? ''
  return points.split(' ').map((point) => point.split(',').map(Number))
}

test('a cost that grows as the size does lies on the line "in proportion"', () => {
  const picture = parsed(growthOf([2, 3], [20, 30]))
  expect(coordinates(picture, 'now')).toHaveLength(2)
  expect(coordinates(picture, 'now')).toEqual(coordinates(picture, 'proportion'))
})

test.each([0.001, 1, 10, 999, 180_000])('all lines lie inside the picture if the release costs %d', (cost) => {
  const points: Point[] = [[1, cost]]
  const picture = parsed({ ...growthOf([1, 10], [4_096, 10]), beside: { release: '0.2.0', points } })
  const height = Number(picture.documentElement.getAttribute('height'))
  const heights = ['now', 'old', 'proportion'].flatMap((kind) => coordinates(picture, kind).map(([, y = -1]) => y))
  expect(heights.filter((y) => y > 0 && y < height)).toHaveLength(5)
})

test('a title stays text', () => {
  const picture = parsed({ ...growthOf([1, 1], [2, 2]), title: '<b> & more' })
  expect(picture.querySelector('.title')?.textContent).toBe('<b> & more, MB')
})

test('there is no plot without two points above 0', () => {
  expect(plot(growthOf([1, 5], [2, 0], [3, Number.NaN]))).toBeNull()
})
