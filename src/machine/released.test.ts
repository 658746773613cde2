import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { digestOf, type Recording } from '../../test/released/recording.js'
import type { Entry } from '../raft/entry.js'
import { applyEntry, createMachine, decodeMachine, encodeMachine } from './machine.js'

describe.each([
  // Begins in machine version 1 and continues in version 2.
  ['0.1.0', 'machine.json'],
  ['0.2.0', 'machine-0.2.0.json'],
  ['0.3.0', 'machine-0.3.0.json'],
  ['0.4.0', 'machine-0.4.0.json'],
  ['0.5.0', 'machine-0.5.0.json'],
  ['0.9.0', 'machine-0.9.0.json'],
  ['0.13.0', 'machine-0.13.0.json'],
  ['0.16.0', 'machine-0.16.0.json'],
  ['0.17.0', 'machine-0.17.0.json'],
])('a room of release %s', (_release, name) => {
  const file = new URL(`../../test/released/${name}`, import.meta.url)
  const { entries, snapshots } = JSON.parse(readFileSync(file, 'utf8')) as Recording
  const log = entries.map(([time, data], i): Entry => {
    return { type: 'command', term: 1, index: i + 1, time, data: new Uint8Array(Buffer.from(data, 'base64')) }
  })

  it('keeps its meaning: the log gives exactly the snapshots that the release wrote', () => {
    const state = createMachine()
    for (const entry of log) {
      const applied = applyEntry(state, entry)
      const digest = entries[entry.index - 1]?.[2]
      if (digest) expect(digestOf(state, applied), `the result of entry ${entry.index}`).toBe(digest)
      const written = snapshots.find(({ index }) => index === entry.index)
      if (written) expect(Buffer.from(encodeMachine(state)).toString('base64')).toBe(written.data)
    }
    expect(state.appliedIndex).toBe(snapshots.at(-1)?.index)
  })

  it('continues from each of its snapshots', () => {
    for (const { index, data } of snapshots) {
      const state = decodeMachine(new Uint8Array(Buffer.from(data, 'base64')))
      for (const entry of log.slice(index)) applyEntry(state, entry)
      expect(Buffer.from(encodeMachine(state)).toString('base64')).toBe(snapshots.at(-1)?.data)
    }
  })
})
