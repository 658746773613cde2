import { expect, it } from 'vitest'
import { LateCandidates } from './late-candidates.js'

it('[U3] late candidates count once and in any order, and not if they are changed, cut or sent back', () => {
  const [one, two] = [new Uint8Array(32).fill(1), new Uint8Array(32).fill(2)]
  const guest = new LateCandidates({ sending: one, receiving: two })
  const member = new LateCandidates({ sending: two, receiving: one })
  guest.found.push('a', 'b')
  const first = guest.write()
  guest.found.push('c', 'too long'.repeat(100))
  const second = guest.write()

  for (const at of first.keys()) {
    expect(member.read(first.subarray(0, at))).toEqual([])
    expect(member.read(first.map((byte, i) => byte ^ Number(i === at)))).toEqual([])
  }
  expect(guest.read(first)).toEqual([])
  expect(member.read(second)).toEqual(['c'])
  expect(member.read(first)).toEqual(['a', 'b'])
  expect(member.read(first)).toEqual([])
})
