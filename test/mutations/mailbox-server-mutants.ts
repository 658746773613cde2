/** Bugs in a server's mailboxes. */
import type { RoomMutant } from './room-mutants.js'

export const mailboxServerMutants: readonly RoomMutant[] = [
  {
    name: 'old copies go before the new name is flushed',
    file: 'signaling/mailbox/directory.ts',
    find: 'await this.#disk.flushFolder(folder)',
    replace: '',
    cites: ['X5'],
    tests: { files: ['src/signaling/mailbox/directory.test.ts'], title: 'loss of power' },
  },
  {
    name: 'the folder of a new box is not flushed',
    file: 'signaling/mailbox/directory.ts',
    find: 'await this.#disk.flushFolder(this.#path)\n    await this.#read(box)',
    replace: 'await this.#read(box)',
    cites: ['X5'],
    tests: { files: ['src/signaling/mailbox/directory.test.ts'], title: 'loss of power' },
  },
  {
    name: 'a listing does not wait for a put',
    file: 'signaling/mailbox/turns.ts',
    find: 'this.#last.get(box)?.then(task) ?? task()',
    replace: 'task()',
    cites: ['X5'],
    tests: { files: ['src/signaling/mailbox/directory.test.ts'], title: 'no listing' },
  },
  {
    name: 'a box does not belong to its room',
    file: 'signaling/mailbox/handler.ts',
    find: 'prefixOf(head.room, sha256)',
    replace: "prefixOf('', sha256)",
    cites: ['X5'],
    tests: { files: ['src/signaling/mailbox/mailboxes.test.ts'], title: 'another room' },
  },
  {
    name: 'a torn copy is stored',
    file: 'signaling/mailbox/handler.ts',
    find: 'sha256(bytes) !== head.id',
    replace: 'false',
    cites: ['X5'],
    tests: { files: ['src/signaling/mailbox/handler.test.ts'], title: 'damaged put' },
  },
  {
    name: 'an upload outlasts the removal of its user',
    file: 'signaling/mailbox/handler.ts',
    find: 'performance.now() - admittedAt > admittedForMs',
    replace: 'false',
    cites: ['X5'],
    tests: { files: ['src/signaling/mailbox/mailboxes.test.ts'], title: 'removed user' },
  },
  {
    name: 'a closing server forgets the browsers in its rooms',
    file: 'signaling/rooms/attendance.ts',
    find: 'attendee && !isGoodbye',
    replace: 'attendee && now < 0',
    cites: ['X2'],
    tests: { files: ['src/signaling/rooms/attendance.test.ts'], title: 'was closed' },
  },
]
