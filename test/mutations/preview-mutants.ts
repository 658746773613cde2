/** Planted bugs in the return of a page, which shows the box's copy while it joins. */
import type { RoomMutant } from './room-mutants.js'

const story = (title: string): RoomMutant['tests'] => ({ files: ['src/mailbox/reading/preview.test.ts'], title })
const headStart = (title: string): RoomMutant['tests'] => ({ files: ['src/mailbox/reading/head-start.test.ts'], title })

export const previewMutants: readonly RoomMutant[] = [
  {
    file: 'mailbox/reading/preview.ts',
    tests: story("'set' at 'offer' ms, optimistic: false, and then her 'tab"),
    name: 'on a return, a write on the older text counts as made on the copy',
    find: 'head.first ??= runOf(head, replaced.get(head.key))',
    replace: 'void runOf',
    cites: ['X10'],
  },
  {
    file: 'mailbox/reading/preview.ts',
    tests: story("'update' at 'offer' ms, optimistic: false, and then her 'tab"),
    name: 'on a return, an update on the older text reads the copy',
    find: 'if (!head.sent) head.begin = head.first',
    replace: '',
    cites: ['X10'],
  },
  {
    file: 'mailbox/witness/draft-gate.ts',
    tests: story("'set' at 'offer' ms, optimistic: false, and then her 'line"),
    name: 'on a return, a draft puts a write on the older text over the copy',
    find: ' || !isOlderWrite(connection, command)) return',
    replace: ' || isOlderWrite(connection, command)) return',
    cites: ['X10'],
  },
  {
    file: 'host/mail/preview.ts',
    tests: story('her line is offline from offer'),
    name: 'on a return, a draft begins from the log although the views have the copy',
    find: 'if (!mail || (isOnline && !page.isCurrent)) return',
    replace: 'if (!mail || !isOnline || !page.isCurrent) return void (this.#forksUntil = isOnline ? undefined : 0)',
    cites: ['R2'],
  },
  {
    file: 'host/page/status.ts',
    tests: story('beside a leader that lacks'),
    name: 'on a return, the page becomes ready beside a leader that lacks the shown copy',
    find: ' || this.#context.preview?.isBusy',
    replace: '',
    cites: ['R2'],
  },
  {
    file: 'host/admission.ts',
    tests: { files: ['test/scenario/relay-first.test.ts'], title: 'returns with its log' },
    name: 'on a return, a peer asks for its session only when it has heard the leader',
    find: ' || isReturn',
    replace: '',
    cites: ['S1'],
  },
  {
    file: 'host/mail/head-start.ts',
    tests: headStart('has not sent'),
    name: 'on a return, the copy replaces a log whose write it lacks',
    find: 'descends(machine, own) && hasCommands(machine, own) && ',
    replace: '',
    cites: ['X14'],
  },
  {
    file: 'host/history/history.ts',
    tests: headStart('her slow disk'),
    name: 'on a return, a claim ends the history that a peer is just entering',
    find: 'if (!this.#forking && !this.#context.lookout',
    replace: 'if (!this.#context.lookout',
    cites: ['X14'],
  },
]
