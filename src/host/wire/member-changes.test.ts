import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { Configuration } from '../../raft/entry.js'
import { decodeFrame, encodeFrame, type Item, protocolVersion, type RaftItem } from './frame.js'
import { MemberChanges } from './member-changes.js'

const ids = (count: number): string[] => Array.from({ length: count }, (_, i) => `peer-${100 + i}`)

function configurationOf(members: readonly string[], voters = 3, reloaded = ''): Configuration {
  const lives = members.map((peerId) => [peerId, { counter: peerId === reloaded ? 2 : 1, nonce: 'n' }])
  const lists = { voters: members.slice(0, voters), outgoing: [], learners: members.slice(voters), learnersNext: [] }
  return { ...lists, incarnations: Object.fromEntries(lives) }
}

function appendOf(first: number, ...configurations: Configuration[]): RaftItem {
  const entries = configurations.map(
    (configuration, i) => ({ type: 'configuration', term: 1, index: first + i, time: 0, configuration }) as const,
  )
  const previous = { term: 1, index: first - 1 }
  return {
    type: 'raft',
    group: 0,
    message: { type: 'append', from: 'a', to: 'b', term: 1, previous, commitIndex: 0, entries },
  }
}

/** The two ends of a link. */
class Line {
  readonly #sender = new MemberChanges()
  readonly #receiver = new MemberChanges()
  #numbers = 0

  send(item: Item): Uint8Array {
    const life = { counter: 1, nonce: 'n' }
    const head = {
      version: protocolVersion,
      lineage: null,
      from: 'a',
      to: 'b',
      fromIncarnation: life,
      toIncarnation: life,
    }
    return encodeFrame({ ...head, items: [this.#sender.shorten(item, () => ++this.#numbers)] }).slice()
  }

  receive(bytes: Uint8Array): RaftItem | null {
    const decoded = decodeFrame(bytes)
    if (!decoded.ok) throw new Error(decoded.reason)
    return this.#receiver.restore(decoded.frame.items[0] as RaftItem)
  }
}

describe('shortened configurations', () => {
  it('arrive as they were, whatever has changed', async () => {
    const all = ids(20)
    const configuration = fc
      .tuple(fc.subarray(all, { minLength: 10 }), fc.integer({ min: 1, max: 7 }), fc.constantFrom(...all), fc.boolean())
      .map(([members, voters, reloaded, isKnown]) => ({
        ...configurationOf(members, voters, reloaded),
        ...(!isKnown && reloaded < 'peer-103' && { incarnations: {} }),
      }))
    await fc.assert(
      fc.property(fc.array(fc.array(configuration, { minLength: 1, maxLength: 3 })), (appends) => {
        const line = new Line()
        for (const [i, configurations] of appends.entries()) {
          const item = appendOf(1 + 3 * i, ...configurations)
          expect(line.receive(line.send(item))).toEqual(item)
        }
      }),
    )
  })

  it('take as many bytes for a newcomer to 100 members as to 20', () => {
    const bytesAt = (size: number): number => {
      const line = new Line()
      line.send(appendOf(1, configurationOf(ids(size))))
      return line.send(appendOf(2, configurationOf(ids(size + 1)))).length
    }
    expect(bytesAt(100)).toBe(bytesAt(20))
  })

  it('are dropped after a lost one, until the leader sends that again', () => {
    const line = new Line()
    const [one, two, three] = [20, 21, 22].map((size) => configurationOf(ids(size))) as [
      Configuration,
      Configuration,
      Configuration,
    ]
    line.receive(line.send(appendOf(1, one)))
    line.send(appendOf(2, two))
    expect(line.receive(line.send(appendOf(3, three)))).toBeNull()
    expect(line.receive(line.send(appendOf(2, two, three)))).toEqual(appendOf(2, two, three))
  })

  it('are refused if they add up to more members than a configuration has', () => {
    const [voter = '', ...learners] = ids(401)
    const halves = [learners.slice(0, 200), learners.slice(200)].map((half) => configurationOf([voter, ...half], 1))
    expect(new MemberChanges().restore({ ...appendOf(1, ...halves), shortened: { number: 1, base: 0 } })).toBeNull()
  })
})
