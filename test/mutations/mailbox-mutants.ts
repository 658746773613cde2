/** Planted bugs in how a page reads and writes its mailbox. */
import type { RoomMutant } from './room-mutants.js'

const weeks = { files: ['test/simulation/mailbox.test.ts'] }
const story = (file: string, title: string): RoomMutant['tests'] => ({ files: [`src/mailbox/${file}.test.ts`], title })

export const mailboxMutants: readonly RoomMutant[] = [
  {
    file: 'mailbox/documents.ts',
    tests: weeks,
    name: 'a copy has only the documents that its page has open',
    find: 'return [...this.#known]',
    replace: 'return [...this.#known].filter(([name]) => this.named(name).length > 0)',
    cites: ['X1'],
  },
  {
    file: 'host/mail/mail.ts',
    tests: story('apart', 'games stay whole'),
    name: 'a game that was played apart stays on the disk of its carrier',
    find: 'letters.flatMap((letter) => letter.games)',
    replace: '[] as UnmergedRecord[]',
    cites: ['X1'],
  },
  {
    file: 'mailbox/opening.ts',
    tests: story('faults', 'during its download'),
    name: 'a visit trusts the list from before a long download',
    find: 'this.#now > since + answerWithin)',
    replace: 'this.#now < since)',
    cites: ['X2'],
  },
  {
    file: 'host/mail/order.ts',
    tests: story('apart', 'undoes no vote'),
    name: 'only the store decides between a log and a copy',
    find: 'return isOnWay && ',
    replace: 'return true || isOnWay && ',
    cites: ['X3'],
  },
  {
    file: 'mailbox/sender.ts',
    tests: weeks,
    name: "a follower's work is confirmed when the sender hears of it",
    find: 'this.#asks.set(from, ask)',
    replace: 'this.#answer(from, ask, true)',
    cites: ['X4'],
  },
  {
    file: 'mailbox/sender.ts',
    tests: story('saved', 'two copies that race'),
    name: 'a copy that has come second counts as saved',
    find: 'if (leads && visit === reader.visit',
    replace: 'if (visit === reader.visit',
    cites: ['X7'],
  },
  {
    file: 'host/history/merge.ts',
    tests: story('saved', '20 tickets stay'),
    name: 'a history claims its quorum before it has read the box',
    find: 'if (hasQuorum && !this.#mayClaim(stranger)) continue',
    replace: '',
    cites: ['X7'],
  },
  {
    file: 'host/mail/meeting.ts',
    tests: story('saved', 'the log of a closed tab'),
    name: "a closed tab's longer log wins against the saved history",
    find: 'if (!stranger.resident ||',
    replace: 'if (true || !stranger.resident ||',
    cites: ['X7'],
  },
  {
    file: 'cloudflare/signaling.ts',
    tests: { files: ['src/cloudflare/cloudflare.test.ts'], title: 'stored rooms' },
    name: 'a Durable Object trusts the rooms of a storage that takes no writes',
    find: 'this.#isFailing ? null : saved',
    replace: 'saved',
    cites: ['X6'],
  },
]
