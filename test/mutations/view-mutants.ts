/** Bugs in the views that guests get. Each is planted alone, and the tests that it names have to see it. */
import type { RoomMutant } from './room-mutants.js'

type Where = Pick<RoomMutant, 'file' | 'cites' | 'tests'>

const inBytes = (file: string): Where => ({
  file: `guests/member/shares/${file}`,
  cites: ['U7'],
  tests: { files: ['src/guests/member/shares/round.test.ts'], title: 'as if it were alone' },
})
const inTime = (file: string): Where => ({
  file: `guests/member/shares/${file}`,
  cites: ['U7'],
  tests: { files: ['src/guests/rounds.test.ts'], title: 'whose' },
})

export const viewMutants: readonly RoomMutant[] = [
  {
    name: "a guest gets another guest's view of the same size",
    ...inBytes('round.ts'),
    find: 'isSame(shown.copy, copy)',
    replace: 'bytesOf(shown.copy) === bytesOf(copy)',
  },
  {
    name: 'an object of a view that was copied before counts as unchanged',
    ...inBytes('copier.ts'),
    find: 'last && matchesNode(value, last, depth)',
    replace: 'last',
  },
  {
    name: 'a hidden member waits for its timer between two rounds',
    ...inTime('schedule.ts'),
    find: 'platform.isHidden() &&',
    replace: '!platform.isHidden() &&',
  },
  {
    name: 'a round makes all views in one task',
    ...inTime('schedule.ts'),
    find: 'this.#now - this.#taskAt < taskMax',
    replace: 'true',
  },
  {
    name: 'a share finishes its round after its end',
    ...inTime('shares.ts'),
    find: 'this.#schedule.delete(share)',
    replace: '',
  },
]
