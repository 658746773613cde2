/** Planted bugs in the writes that outlast their tab. */
import type { RoomMutant } from './room-mutants.js'

const story = (title: string): RoomMutant['tests'] => ({ files: ['src/client/page/stored/stored.test.ts'], title })

export const storedMutants: readonly RoomMutant[] = [
  {
    file: 'client/page/peer.ts',
    tests: story('a save in pagehide'),
    name: 'a save in pagehide is lost',
    find: 'this.waitingWork.suspend()',
    replace: '',
    cites: ['S26'],
  },
  {
    file: 'client/page/peer.ts',
    tests: story('does not wait for its room'),
    name: "a page's first call overtakes the writes that its browser has stored",
    find: 'adoptions: this.leftWork.due,',
    replace: '',
    cites: ['S26'],
  },
  {
    file: 'client/page/stored/waiting-work.ts',
    tests: story('waits for the next holder'),
    name: "a holder's stored write goes in under the next holder's lock",
    find: 'fence || isLocked',
    replace: 'fence && isLocked',
    cites: ['S26'],
  },
  {
    file: 'client/page/stored/waiting-work.ts',
    tests: story('does not come back after its deletion'),
    name: 'a write that was under way at the close undoes a later deletion',
    find: ', ...(after && { after }) }',
    replace: ', ...(after && {}) }',
    cites: ['S26'],
  },
  {
    file: 'yjs/guest-provider.ts',
    tests: { files: ['src/guests/kept-edits.test.ts'], title: 'after its member has gone' },
    name: "a guest's edits end with its tab",
    find: 'else if (!this.#end) this.#kept.take(() => edits.made)',
    replace: '',
    cites: ['U8'],
  },
]
