/** What the views draw with. Any tab can write any value, so text is always set as text. */

/** The element with this id. Throws if the page has none. */
export function byId<T extends HTMLElement>(id: string): T {
  const found = document.getElementById(id)
  if (!found) throw new Error(`the page has no element #${id}`)
  return found as T
}

export function element<K extends keyof HTMLElementTagNameMap>(
  tag: K,
  className: string,
  ...children: (Node | string)[]
): HTMLElementTagNameMap[K] {
  const created = Object.assign(document.createElement(tag), { className })
  created.append(...children)
  return created
}

/** Replaces the rows of a table's body. */
export function showRows(id: string, rows: (string | number)[][]): void {
  const rowOf = (cells: (string | number)[]) => element('tr', '', ...cells.map((cell) => element('td', '', `${cell}`)))
  byId(id).replaceChildren(...rows.map(rowOf))
}

interface Chart {
  /** The name of the x axis. */
  label: string
  /** Where the axes end. Both begin at 0. */
  xMax: number
  yMax: number
  points: { x: number; y: number; note?: string }[]
}

function shape(tag: string, numbers: Record<string, number>, ...children: (Node | string)[]): SVGElement {
  const created = document.createElementNS('http://www.w3.org/2000/svg', tag)
  for (const [name, number] of Object.entries(numbers)) created.setAttribute(name, String(Number(number)))
  created.append(...children)
  return created
}

/** Draws a line chart. */
export function showChart(id: string, { label, xMax, yMax, points }: Chart): void {
  const left = (x: number) => 40 + (x / xMax) * 440
  const top = (y: number) => 210 - (y / yMax) * 190
  const axes = [0, 0.25, 0.5, 0.75, 1].flatMap((share) => {
    const rule = shape('path', {})
    rule.setAttribute('d', `M40 ${top(share * yMax)}H480`)
    return [
      rule,
      shape('text', { x: 18, y: top(share * yMax) + 4 }, (share * yMax).toFixed(2)),
      shape('text', { x: left(share * xMax), y: 226 }, `${share * xMax}`),
    ]
  })
  const dots = points.map(({ x, y }) =>
    shape('circle', { cx: left(x), cy: top(y), r: 2.5 }, shape('title', {}, `${y}`)),
  )
  const notes = points
    .filter(({ note }) => note)
    .flatMap(({ x, y, note }, i) => {
      const height = 12 + (i % 3) * 24
      return [
        shape('line', { x1: left(x), x2: left(x), y1: height + 3, y2: top(y) }),
        shape('text', { x: left(x), y: height }, `${note}`),
      ]
    })
  const curve = shape('polyline', {})
  curve.setAttribute('points', points.map(({ x, y }) => `${left(x)},${top(y)}`).join(' '))
  const chart = shape('svg', {}, ...axes, ...notes, ...dots, curve, shape('text', { x: 260, y: 242 }, label))
  chart.setAttribute('viewBox', '0 0 510 246')
  byId(id).replaceChildren(Object.assign(chart, { role: 'img', ariaLabel: `Chart by ${label}` }))
}
