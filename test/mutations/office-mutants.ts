/** Bugs in a keeper with `voters: 'keepers'`, and in the rooms that it founds. */
import type { RoomMutant } from './room-mutants.js'

const file = 'host/leader/only-keepers.ts'
const office = (title: string): RoomMutant['tests'] => ({ files: ['test/scenario/office.test.ts'], title })

export const officeMutants: readonly RoomMutant[] = [
  {
    name: 'a browser votes beside a keeper that should vote alone',
    file: 'host/leader/candidates.ts',
    find: '{ learnerOnly: true, unfit: true }',
    replace: '{}',
    cites: ['M9'],
    tests: office('changes over'),
  },
  {
    name: 'a restarted keeper does not wait for pages to dial',
    file,
    find: 'Math.min(silence, Math.max(0, overdue))',
    replace: 'silence',
    cites: ['M9'],
    tests: office('dials late'),
  },
  {
    name: 'a keeper waits for pages each time it opens a room',
    file,
    find: 'this.#startedAt = startedAt',
    replace: 'this.#startedAt = context.now',
    cites: ['M9'],
    tests: office('opens again'),
  },
  {
    name: "a keeper's learners drop their links to each other",
    file: 'client/page/network/topology.ts',
    find: ' || isKept',
    replace: '',
    cites: ['M10'],
    tests: office('[M10]'),
  },
  {
    name: "a lone browser's fork ends the keeper's history",
    file,
    find: 'instruction.lastCommand > challengedAt',
    replace: 'instruction.lastCommand > 0',
    cites: ['N9'],
    tests: office('[N9]'),
  },
  {
    name: 'a keeper leaves for a fork while it waits for its disk',
    file: 'host/history/merge.ts',
    find: 'if (this.#context.onlyKeepers?.isOnlyVoter) return false',
    replace: '',
    cites: ['N9'],
    tests: office('slow disk'),
  },
  {
    name: 'a keeper never ends a history that keeps losing',
    file,
    find: 'this.#challengedAt.set(other, challengedAt)',
    replace: '',
    cites: ['N9'],
    tests: { files: ['src/host/leader/only-keepers.test.ts'] },
  },
  {
    name: 'a keeper does not found a room that a page has opened',
    file: 'keeper/keep-server.ts',
    find: 'if (founding) open?.room.found(founding)',
    replace: '',
    cites: ['W7'],
    tests: { files: ['src/keeper/keep-founding.test.ts'], title: 'already waits' },
  },
  {
    name: 'a restart forgets the deleted rooms',
    file: 'keeper/keep-deletions.ts',
    find: "records.put(['ended', hash], true)",
    replace: 'void hash',
    cites: ['W8'],
    tests: { files: ['src/keeper/keep-deletions.test.ts'], title: 'ends one room' },
  },
  {
    name: 'a restore ranks as any other fork',
    file: 'host/history/restored.ts',
    find: 'rankAsRestored(machine, wall)',
    replace: '',
    cites: ['N3'],
    tests: { files: ['src/keeper/restore-directory.test.ts'], title: 'does not roll back' },
  },
]
