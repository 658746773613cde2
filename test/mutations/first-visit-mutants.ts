/** Planted bugs in a first visit's use of the box's copy. */
import type { RoomMutant } from './room-mutants.js'

const story = (title: string): RoomMutant['tests'] => ({ files: ['src/mailbox/first/outdated.test.ts'], title })

export const firstVisitMutants: readonly RoomMutant[] = [
  {
    file: 'mailbox/first/outdated.ts',
    tests: story('lists the sets and deletions'),
    name: "a set on an outdated copy replaces a friend's text",
    find: 'if (isSameRecord(before, value)) return',
    replace: 'if (before) return',
    cites: ['R4'],
  },
  {
    file: 'mailbox/first/outdated.ts',
    tests: story('lists the letters'),
    name: "a letter behind a listed one replaces a friend's text",
    find: 'for (const { key } of all) this.#passOn(key)\n    if',
    replace: 'if',
    cites: ['R4'],
  },
  {
    file: 'mailbox/first/copy.ts',
    tests: { files: ['src/mailbox/first/copy.test.ts'], title: 'a return shows only' },
    name: 'a return shows the copy of a box that was set back',
    find: 'leading.content.generation > last.content.generation',
    replace: 'true',
    cites: ['R4'],
  },
  {
    file: 'client/early/views.ts',
    tests: story('views load from the copy'),
    name: 'a first visit shows the ephemeral key of a page that is gone',
    find: 'item ? item.session !== null : !mayBeEmpty',
    replace: '!item && !mayBeEmpty',
    cites: ['R4'],
  },
  {
    file: 'client/variables/copied.ts',
    tests: { files: ['src/client/variables/copied.test.ts'], title: 'a write over a copied variable' },
    name: 'a copied variable returns beside the write that has replaced it',
    find: '(waits || this.held.length > 0)',
    replace: 'false',
    cites: ['R4'],
  },
]
