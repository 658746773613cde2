/** Four ordinary rooms and the work in them, for Comity and for Hocuspocus. */
import { randomBytes } from 'node:crypto'
import type { Doc, Map as YMap } from 'yjs'
import type { Value } from '../src/index.js'
import { addEntry, addParagraphs } from './apps/diary.js'

/** A page's documents and records. */
export interface Workplace {
  /** Opens the document at the first call. */
  document(name: string): Doc
  write(entries: readonly (readonly [key: string, value: Value])[]): Promise<void>
  read(key: string): Promise<unknown>
}

export interface Workload {
  readonly label: string
  /** The document that the work changes. Without one it changes records. */
  readonly document?: string
  /** The time between two changes, ms. */
  readonly pause: number
  fill(place: Workplace): Promise<void>
  /** Makes the room's change of that number, counted from 0. */
  change(place: Workplace, number: number): Promise<void>
  has(place: Workplace, number: number): Promise<boolean>
}

/** The records of one `write`. */
const batch = 100

/** Random bytes, which shrink no more than a JPEG does. */
export const photo = (bytes: number): Uint8Array => new Uint8Array(randomBytes(bytes))

/** Each photo has a document of its own, since a value of the store is too small for it. */
export const photoAt = (place: Workplace, number: number): YMap<Uint8Array> =>
  place.document(`photo ${number}`).getMap()

/** Five keys a second. */
function typing(document: string): Omit<Workload, 'label' | 'fill'> {
  return {
    document,
    pause: 200,
    change: async (place) => addEntry(place.document(document)),
    has: async (place, number) => place.document(document).getText().length > number,
  }
}

/** Every two seconds, one of `count` records gets a new title. */
function renaming(prefix: string, count: number): Omit<Workload, 'label' | 'fill'> {
  const keyOf = (number: number): string => `${prefix}/${(number * 997) % count}`
  return {
    pause: 2_000,
    change: (place, number) => place.write([[keyOf(number), { title: `title ${number}`, done: true }]]),
    has: async (place, number) => Object(await place.read(keyOf(number))).title === `title ${number}`,
  }
}

export function tasks(count: number): Workload {
  const task = (number: number): [string, Value] => [
    `task/${number}`,
    { title: randomBytes(36).toString('base64'), done: false },
  ]
  return {
    label: `${count.toLocaleString('en')} tasks`,
    ...renaming('task', count),
    async fill(place) {
      for (let first = 0; first < count; first += batch)
        await place.write(Array.from({ length: batch }, (_, i) => task(first + i)))
    },
  }
}

export const workloads = {
  paper: {
    label: 'one paper in Yjs',
    ...typing('paper'),
    fill: async (place) => addParagraphs(place.document('paper'), 140_000),
  },
  tasks: tasks(3_000),
  wiki: {
    label: 'a wiki of 200 documents',
    ...typing('page 7'),
    async fill(place) {
      for (let page = 0; page < 200; page++) addParagraphs(place.document(`page ${page}`), 7_000)
    },
  },
  album: {
    label: '20 photos of 300 KB',
    ...renaming('caption', 20),
    async fill(place) {
      for (let number = 0; number < 20; number++) photoAt(place, number).set('bytes', photo(300_000))
    },
  },
} as const satisfies Record<string, Workload>
