import { describe, expect, test } from 'vitest'
import { isInHistory } from '../test/released/builds.js'
import { beside } from './beside.js'
import { importRelease, releaseNamed } from './release.js'

describe('results beside a release', () => {
  test('rows are paired by their ids', () => {
    const row = (id: string, ms: number) => ({ id, label: id, samples: [ms] })
    const { rows } = beside({ rows: [row('new', 1), row('both', 2)] }, '0.2.0', { rows: [row('both', 8)] })
    expect(rows.map((one) => one.beside)).toEqual([undefined, { release: '0.2.0', samples: [8] }])
  })

  test('a row of a table is followed by that of the release, and by the ratios of its numbers', () => {
    const table = (...rows: string[][]) => ({ tables: [{ head: ['', 'bytes', 'times', 'aim'], rows }] })
    const present = table(['new', '1', '', ''], ['sync', '2,000', '1.5, 2.0', 'ok'])
    const released = table(['sync', '80,000', '3.0, 4.0', 'MISS'])
    expect(beside(present, '0.2.0', released).tables[0]?.rows).toEqual([
      ['new', '1', '', ''],
      ['sync', '2,000', '1.5, 2.0', 'ok'],
      ['  0.2.0', '80,000', '3.0, 4.0', 'MISS'],
      ['  now / 0.2.0', '0.025', '', ''],
    ])
  })

  test('a problem of the release is named as such', () => {
    expect(beside({}, '0.2.0', { problems: ['no leader'] }).problems).toEqual(['0.2.0: no leader'])
  })
})

describe('a release', () => {
  test('that does not exist is refused with the names of those that do', () => {
    expect(() => releaseNamed('0.3')).toThrow(
      '--beside is one of 0.1.0, 0.2.0, 0.3.0, 0.4.0, 0.5.0, 0.6.0, 0.7.0, 0.8.0, 0.9.0, 0.10.0, 0.11.0, 0.12.0, 0.13.0, 0.14.0, 0.15.0, 0.16.0, 0.17.0',
    )
  })

  test.runIf(isInHistory('0.2.0'))('is imported from its own sources', async () => {
    const released = await importRelease<{ protocolVersion: number }>('0.2.0', ['src/host/wire/versions.ts'])
    expect(released.protocolVersion).toBe(4)
  })
})
