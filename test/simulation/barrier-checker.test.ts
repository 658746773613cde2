import { expect, it, vi } from 'vitest'
import { Meeting } from '../../src/machine/barrier/test-barrier.js'
import { decodeInstruction } from '../../src/machine/instruction.js'
import { applyEntry, decodeMachine } from '../../src/machine/machine.js'
import { BarrierChecker } from '../../src/simulation/checkers/barriers.js'

it('accepts a time-out that counts a party in the entry that releases it', () => {
  const meeting = new Meeting({ parties: 2, timeout: 100 }, 'ann', 'bob', 'cid')
  const [machine, from] = [decodeMachine(meeting.bytes()), meeting.script.entries.length]
  const [ann, bob] = [meeting.join('ann'), meeting.join('bob'), meeting.join('cid')]
  const arrival = meeting.arrive('ann', ann, 1)
  meeting.arrive('bob', bob, 1)
  meeting.script.time += 200
  meeting.send('ann', { type: 'barrier.release', request: ann })
  expect(meeting.told('ann', arrival)).toMatchObject({ arrived: ['ann', 'bob'] })

  const convict = vi.fn()
  const checker = new BarrierChecker({ convict } as never, machine)
  for (const entry of meeting.script.entries.slice(from))
    checker.applied(entry.type === 'command' ? decodeInstruction(entry.data) : null, applyEntry(machine, entry))
  expect(convict).not.toHaveBeenCalled()
})
