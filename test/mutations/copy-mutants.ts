/** Planted bugs in what a copied or restored disk does. */
import type { RoomMutant } from './room-mutants.js'

const restored = { tests: { files: ['test/scenario/restored-profile.test.ts'] }, cites: ['N10'] }

export const copyMutants: readonly RoomMutant[] = [
  {
    file: 'host/history/parting.ts',
    tests: { ...restored.tests, title: 'a backup of an open room' },
    name: 'two logs that have parted both go on',
    find: 'if (index === 0) return false',
    replace: 'if (index >= 0) return false',
    cites: ['N11'],
  },
  {
    ...restored,
    file: 'host/history/copy-watch.ts',
    name: 'a copy keeps its id once its counter has passed that of the original',
    find: ' && !storage.earlierLives?.some(differs)',
    replace: '',
  },
  {
    ...restored,
    file: 'host/history/ending.ts',
    name: "a copy's writes keep dots that the room has used for others",
    find: 'machine, partsAt, copyId)',
    replace: 'machine, Infinity, copyId)',
  },
  {
    ...restored,
    file: 'tabs/merges.ts',
    name: 'a copy reports the identity of its original as gone',
    find: '!this.isCopy(peerId) && ',
    replace: '',
  },
]
