import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { releaseNames } from './builds.js'

const read = (file: string): string => readFileSync(new URL(`../../${file}`, import.meta.url), 'utf8')

it("the package's version is later than the last recorded release", () => {
  const { version } = JSON.parse(read('package.json')) as { version: string }
  expect(version).toMatch(/^\d+\.\d+\.\d+(-dev)?$/)
  const last = releaseNames.at(-1) ?? ''
  const order = version.replace('-dev', '').localeCompare(last, 'en', { numeric: true })
  expect(order, `package.json has ${version}, and ${last} is released: set the next number, with -dev`).toBe(1)
})

it('each recorded release has its heading in the changelog', () => {
  const headings = [...read('CHANGELOG.md').matchAll(/^## \[(.*?)\]/gm)].map(([, name]) => name)
  expect(headings).toEqual(expect.arrayContaining([...releaseNames]))
})
