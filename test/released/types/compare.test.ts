import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { findBreaks, textOf } from './compare.js'
import { type Declarations, type Entries, makeFolder, openDeclarations, removeFolder } from './declarations.js'

/** A module before and after a change, and the breaks of that change. `Handle` counts as built by the library. */
const changes: readonly (readonly [before: string, after: string, breaks: readonly string[]])[] = [
  ['type T = { a: 1 }', 'type T = { a: 1; b: 1 }', ['T.b is required now']],
  ['type T = { a: 1 }', 'type T = { a: 1; b?: 1 }', []],
  ['type T = { a?: 1 }', 'type T = { a: 1 | undefined }', ['T.a is required now']],
  ['type T = { a: 1 }', 'type T = { a?: 1 }', ['T.a may now be undefined']],
  ['type T = { a: 1; b?: 1 }', 'type T = { a: 1 }', ['T.b is gone']],
  ['type T = { a: string }', "type T = { a: 'x' }", ['T.a no longer takes string']],
  ['type T = 1 | 2', 'type T = 1 | 3', ['T may now be 3', 'T no longer takes 2']],
  ['type T = { a: { b: 1 }[] }', 'type T = { a: { b: 1; c: 1 }[] }', ['T.a.c is required now']],
  ['type T = { t: 1 } | { t: 2 }', 'type T = { t: 2; a: 1 } | { t: 1 }', ['T.a is required now']],
  ['type T<V> = { a: V }', 'type T<V extends 1> = { a: V }', ['T.a no longer takes unknown']],
  ['type T = 1', 'type U = 1', ['module T is gone']],
  ['interface Handle { a(): void }', 'interface Handle { a(): void; b(): void }', []],
  ['interface Handle { a(): void; b(): void }', 'interface Handle { a(): void }', ['Handle.b is gone']],
  ['interface Handle { a(x: 1 | 2): void }', 'interface Handle { a(x: 1): void }', ['Handle.a(x) no longer takes 2']],
  ['function f(x: { a: 1 }) {}', 'function f(x: { a: 1; b: 1 }) {}', ['f(x).b is required now']],
  ['function f(x: 1) {}', 'function f(x: 1 | 2, y = 1) {}', []],
  ['function f(x: 1) {}', 'function f(x: 1, y: 1) {}', ['f(y) is required now']],
  ['function f(on: (x: 1) => void) {}', 'function f(on: (x: 1 | 2) => void) {}', ['f(on)(x) may now be 2']],
  ['declare function f(): Promise<1>', 'declare function f(): Promise<1 | null>', ['f() may now be null']],
  ['class C { #a = 1; private b = 1 }', 'class C { #c = 1; d = 1 }', []],
  ['class C { a = 1 }', 'class C {}', ['C.a is gone']],
]

let folder: string
let declarations: Declarations

const moduleOf = (change: number, side: number): Entries => ({ module: join(folder, `${change}-${side}.mts`) })

beforeAll(async () => {
  folder = await makeFolder()
  const samples = changes.flatMap((texts, i) =>
    [0, 1].map((side) => ({ entries: moduleOf(i, side), text: texts[side] })),
  )
  for (const { entries, text } of samples) await writeFile(`${entries['module']}`, `export ${text}\n`)
  declarations = await openDeclarations(
    folder,
    samples.map(({ entries }) => entries),
  )
}, 180_000)

afterAll(async () => {
  declarations?.close()
  await removeFolder(folder)
})

function breaksBetween(old: Entries, now: Entries, built: ReadonlySet<string>) {
  const { checker, exportsOf } = declarations
  return findBreaks(checker, exportsOf(old), exportsOf(now), built)
}

describe('the comparison', () => {
  it.each(changes.map(([before, after, breaks], i) => ({ before, after, breaks, i })))(
    'of $before with $after finds $breaks',
    ({ breaks, i }) => {
      expect(
        breaksBetween(moduleOf(i, 0), moduleOf(i, 1), new Set(['Handle']))
          .map(textOf)
          .sort(),
      ).toEqual(breaks)
    },
  )
})
