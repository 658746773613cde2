/** What the documentation shows compiles, as a user would paste it: names that an example leaves to its reader are the only thing let pass. */
import { execFile } from 'node:child_process'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import process from 'node:process'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { root } from '../scripts/tree.js'
import { type Block, blocksOf, docPages } from './recipes/blocks.js'

/** A name that the example does not declare, or a parameter of a function that it only stands for. */
const leftToReader = ['TS2304', 'TS2552', 'TS2593', 'TS18004', 'TS7006', 'TS7031']
const preamble = `import type { Lock, Room } from 'comity'
declare const room: Room
declare const { locks, store }: Room
declare const lock: Lock
declare const input: HTMLInputElement
`

/** Its imports, and the rest as the body of an asynchronous function, so that it may await and name things as it likes. */
function moduleOf({ text }: Block): string {
  const isImport = (line: string) => /^import .* from '/.test(line)
  const lines = text.replace(/^export (default )?/gm, '').split('\n')
  const body = lines.filter((line) => !isImport(line))
  const declared = text.includes("import type { Room } from 'comity'") ? preamble.replace(', Room', '') : preamble
  return [...lines.filter(isImport), declared, 'export async function snippet() {', ...body, '}', ''].join('\n')
}

async function complaintsOf(folder: string): Promise<string[]> {
  const compiler = join(root, 'node_modules/typescript/bin/tsc')
  try {
    await promisify(execFile)(process.execPath, [compiler, '-p', folder], { cwd: folder })
    return []
  } catch (error) {
    const { stdout = '' } = error as { stdout?: string }
    if (stdout === '') throw error
    return stdout.split('\n').filter((line) => /error TS/.test(line))
  }
}

it('every example of the documentation compiles', async () => {
  // A declaration of types would hold for all samples. `test/package/react-flow.test.ts` compiles that of the guide.
  const snippets = docPages()
    .flatMap(blocksOf)
    .filter(({ text }) => !text.includes('declare module'))
  expect(snippets.length).toBeGreaterThan(10)
  const folder = join(root, `node_modules/.cache/comity/snippets-${process.pid}`)
  mkdirSync(folder, { recursive: true })
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const src = relative(folder, join(root, 'src'))
  const paths = { comity: [`${src}/index.ts`], 'comity/*': [`${src}/*/index.ts`] }
  const compilerOptions = { noEmit: true, jsx: 'react-jsx', noUnusedLocals: false, noUnusedParameters: false, paths }
  writeFileSync(
    join(folder, 'tsconfig.json'),
    JSON.stringify({
      extends: relative(folder, join(root, 'tsconfig.json')),
      compilerOptions,
      include: ['*.ts', '*.tsx'],
    }),
  )
  for (const [i, snippet] of snippets.entries())
    writeFileSync(join(folder, `snippet-${i}.${snippet.extension}`), moduleOf(snippet))
  const complaints = (await complaintsOf(folder))
    .map((line) => line.replace(/^.*?snippet-(\d+)\.tsx?\((\d+)/, (_all, i, at) => `${snippets[Number(i)]?.at} (${at}`))
    // The README's sample has to run as pasted.
    .filter((line) => line.startsWith('README.md') || !leftToReader.some((code) => line.includes(`error ${code}:`)))
  expect(complaints).toEqual([])
})
