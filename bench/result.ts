/** The result of a part of the benchmark: rows of samples, each with its limit and its aim. */

/** The time of an operation without the library, summed from trips and writes of the same run. */
export interface Limit {
  /** As in `2 trips + 2 writes`. */
  readonly formula: string
  readonly ms: number
}

/** The aim for the p50: a multiple of the limit, or a time in ms. */
export type Aim = { readonly timesLimit: number } | { readonly belowMs: number }

export interface Row {
  readonly id: string
  readonly label: string
  readonly samples: readonly number[]
  readonly limit?: Limit
  readonly aim?: Aim
  /** The same row of a release, in the same run. */
  readonly beside?: { readonly release: string; readonly samples: readonly number[]; readonly limit?: Limit }
}

/** Formatted results that are not times in ms. */
export interface Table {
  readonly head: readonly string[]
  readonly rows: readonly (readonly string[])[]
}

/** A size and the cost at that size. */
export type Point = readonly [size: number, cost: number]

/** How a cost grows with a size. `--plots` draws each into a file of its own. */
export interface Growth {
  /** The file's name without `.svg`, as in `rooms-heap`. */
  readonly id: string
  /** As in `Heap of a page`. */
  readonly title: string
  /** What the size counts, as in `rooms in the page`. */
  readonly size: string
  /** The unit of the cost, as in `MB`. */
  readonly unit: string
  /** In the order of their sizes. */
  readonly points: readonly Point[]
  /** The same of a release, in the same run. */
  readonly beside?: { readonly release: string; readonly points: readonly Point[] }
}

export interface Part {
  readonly id: string
  readonly title: string
  readonly rows: readonly Row[]
  readonly tables?: readonly Table[]
  readonly growth?: readonly Growth[]
  /** What a reader needs to know of these numbers. */
  readonly notes: readonly string[]
  /** What went wrong: rounds that were lost, steps that did not end. */
  readonly problems: readonly string[]
}

export interface Machine {
  readonly cpus: number
  readonly cpu: string
  readonly platform: string
  readonly node: string
  readonly chromium: string | null
  /** Type of the file system that holds the profiles, as `statfs` says it. */
  readonly disk: string
  /** The one-minute load average at the beginning and the end of the run. */
  load: { begin: number; end: number }
}
