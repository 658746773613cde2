/**
 * The tests run in two parts: `npm test` is a chosen list that needs only Chromium, and `npm run test:more` has the rest.
 * A file is in one part, or in none if only `npm run test:all` runs it.
 * `scripts/test.ts` names the part in COMITY_PART; without it, the runners see all files.
 */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { root } from '../scripts/tree.js'

/**
 * The files of `npm test`, as paths from the repository's root. A file in no list is in `npm run test:more`.
 * `npm test` has to stay within 5 minutes on two quiet cores, so only a new feature or entry adds a file here.
 */
export const mainFiles: readonly string[] = [
  // The repository: this list, the docs and the protocol's rules.
  'test/parts.test.ts',
  'test/architecture.test.ts',
  'test/docs.test.ts',
  'test/guide.test.ts',
  'test/mutations/rules.test.ts',
  'test/recipes/every-page.test.ts',
  // Raft.
  'src/raft/durability.test.ts',
  'src/raft/elections/election.test.ts',
  'src/raft/membership.test.ts',
  'src/raft/reads/read-index.test.ts',
  'src/raft/replication/replication.test.ts',
  'src/raft/snapshots/snapshot.test.ts',
  // The rules of each primitive, and what releases have recorded.
  'src/machine/ballot/ballot.test.ts',
  'src/machine/barrier/barrier.test.ts',
  'src/machine/counter/counter.test.ts',
  'src/machine/election/election.test.ts',
  'src/machine/lock/lock.test.ts',
  'src/machine/queue/queue.test.ts',
  'src/machine/released.test.ts',
  'src/machine/semaphore/semaphore.test.ts',
  'src/machine/session/session.test.ts',
  'src/machine/store/store.test.ts',
  // The layers between a page and its log.
  'src/client/join.test.ts',
  'src/client/locks/locks.test.ts',
  'src/client/queue.test.ts',
  'src/client/store/fence.test.ts',
  'src/host/history/merge.test.ts',
  'src/host/leader/voters.test.ts',
  'src/host/wire/handshake.test.ts',
  'src/network/mesh.test.ts',
  'src/tabs/identity.test.ts',
  // Each feature and entry, as the manual prints it.
  'test/recipes/ballots.test.ts',
  'test/recipes/barriers.test.ts',
  'test/recipes/calendars.test.ts',
  'test/recipes/channels.test.ts',
  'test/recipes/elections.test.ts',
  'test/recipes/guests.test.ts',
  'test/recipes/hidden-cards.test.ts',
  'test/recipes/inspector.test.ts',
  'test/recipes/keeper.test.ts',
  'test/recipes/records.test.ts',
  'test/recipes/node.test.ts',
  'test/recipes/mailbox.test.ts',
  'test/recipes/pairing.test.ts',
  'test/recipes/presence.test.ts',
  'test/recipes/react.test.ts',
  'test/recipes/readme.test.ts',
  'test/recipes/reducer.test.ts',
  'test/recipes/semaphore-counter.test.ts',
  'test/recipes/store.test.ts',
  'test/recipes/testing.test.ts',
  'test/recipes/variables.test.ts',
  'test/recipes/yjs.test.ts',
  'src/app/open.test.ts',
  // Signaling and Nostr.
  'src/nostr/refusals.test.ts',
  'src/signaling/client/client.test.ts',
  'src/signaling/server/server.test.ts',
  // Locks and the store through failures, in the simulator.
  'test/scenario/locks.test.ts',
  'test/scenario/store.test.ts',
  // The installed package.
  'test/package/installed.test.ts',
  // The main job in Chromium: browsers share a lock, and outlive their leader.
  'test/browser/room.spec.ts',
]

/** The files of Vitest and Playwright that only `npm run test:all` runs. One line here takes a file out of CI. */
export const onlyInAllFiles: readonly string[] = [
  // Further builds of the first visit that `first-visit.test.ts` shows, and further layouts of the bar.
  'test/package/bar-layouts.test.ts',
  'test/package/first-builds.test.ts',
  // They test the checkers, and not the product.
  'test/browser-chaos/judge.test.ts',
  'test/released/mixed-game-fails.test.ts',
  'test/simulation/days/judge.test.ts',
  'test/simulation/linearizability/check.test.ts',
  'test/simulation/linearizability.test.ts',
  'test/simulation/planted-in-games.test.ts',
  'test/simulation/planted.test.ts',
  // Example apps. CI has the card game's dealer, and what its table sends.
  'examples/gates/gates.test.ts',
  'examples/notes/src/app.test.tsx',
  'examples/rock-paper-scissors/game.test.ts',
  'test/examples/cards.test.tsx',
  'test/examples/chess.test.ts',
  'test/examples/quiz.test.tsx',
  'test/package/cards.test.ts',
  'test/package/chess.test.ts',
  'test/package/quiz.test.ts',
  'test/recipes/photos.test.ts',
  'test/scenario/inspection-example.test.ts',
  // Minutes of real work. `test/scenario/large-store.test.ts` passes the small limit in CI.
  'test/node/large-store.test.ts',
  // Further runs of the demo, and a long example.
  'examples/hierarchy/hierarchy.test.ts',
  'test/browser/board.spec.ts',
  'test/browser/demo-pairing.spec.ts',
  'test/browser/demo-private.spec.ts',
  'test/browser/demo-reader.spec.ts',
  'test/browser/game.spec.ts',
  'test/browser/offline-demo.spec.ts',
  // Stories that CI has in the simulator, here in real browsers or with real sockets.
  'test/browser/ballot.spec.ts',
  'test/browser/barrier.spec.ts',
  'test/browser/channel.spec.ts',
  'test/browser/early-dial.spec.ts',
  'test/browser/founding.spec.ts',
  'test/browser/guest-links.spec.ts',
  'test/browser/inspector.spec.ts',
  'test/browser/keeper.spec.ts',
  'test/browser/merging.spec.ts',
  'test/browser/orderly-ends.spec.ts',
  'test/browser/queue-calendar.spec.ts',
  'test/browser/recovery.spec.ts',
  'test/browser/refusals.spec.ts',
  'test/browser/sections.spec.ts',
  'test/browser/store.spec.ts',
  'test/browser/unreached.spec.ts',
  'test/node/outage.test.ts',
  'test/package/look.test.ts',
  // CI has the same stories on an app in Node.
  'test/browser/pages-django.spec.ts',
  // CI runs the same table on workerd, and Node's server has its own tests.
  'test/cloudflare/node.test.ts',
  // The installed package in further settings: from git, beside other versions of its optional packages, and with the
  // guide's samples in the starter.
  'test/package/first-path.test.ts',
  'test/package/git.test.ts',
  'test/package/peers.test.ts',
  // The recipes of the latest release, and its keepers. CI runs today's recipes, which are nearly the same.
  'test/released/keepers.test.ts',
  'test/released/manual/samples.test.ts',
  // Random runs and further instants. CI has the fixed stories of the same rules.
  'src/client/page/connection/fuzz.test.ts',
  'src/forms/random-typing.test.ts',
  'src/mailbox/reading/instants.test.ts',
  'src/mailbox/witness/draft-phases.test.ts',
  'src/node/removal-sweep.test.ts',
  'src/raft/groups/fuzz.test.ts',
  'src/records/random-accounts.test.ts',
  'src/records/random-apps.test.ts',
  'src/records/random.test.ts',
  'src/reducer/model.test.ts',
  'test/node/damaged-updates.test.ts',
  'test/released/mixed-game.test.ts',
  'test/scenario/optimistic-faults.test.ts',
  'test/scenario/three.test.ts',
  'test/simulation/goodbyes.test.ts',
  'test/simulation/primitives.test.ts',
  // Node peers in threads and containers. In CI, processes compete for a directory.
  'test/node/containers.test.ts',
  'test/node/threads.test.ts',
  // What a room costs in memory, messages and time on slow lines.
  'src/guests/game-pace.test.ts',
  'src/mailbox/saving/waiting-cost.test.ts',
  'src/reducer/page/closed.test.ts',
  'src/reducer/page/online.test.ts',
  'test/node/heap.test.ts',
  'test/node/meeting.test.ts',
  'test/scenario/bounded-logs.test.ts',
  'test/scenario/busy-key.test.ts',
  'test/scenario/identities.test.ts',
  'test/scenario/idle-holding.test.ts',
  'test/scenario/idle.test.ts',
  'test/scenario/offline-typing.test.ts',
  'test/scenario/slow-lines.test.ts',
  'test/scenario/slow-links.test.ts',
  // How soon a room goes on after departures, on bad lines and in crowds. CI has the stories in which work can be lost.
  'src/guests/crowding.test.ts',
  'src/guests/returning.test.ts',
  'src/machine/waiting/cost.test.ts',
  'src/mailbox/witness/lines.test.ts',
  'test/scenario/crowd.test.ts',
  'test/scenario/distant-residents.test.ts',
  'test/scenario/ended-fork.test.ts',
  'test/scenario/endings.test.ts',
  'test/scenario/growth.test.ts',
  'test/scenario/handover.test.ts',
  'test/scenario/keeper-rest.test.ts',
  'test/scenario/many-calls.test.ts',
  'test/scenario/moves.test.ts',
  'test/scenario/news.test.ts',
  'test/scenario/office-endings.test.ts',
  'test/scenario/phones.test.ts',
  'test/scenario/relay-first.test.ts',
  'test/scenario/roles.test.ts',
  'test/scenario/stalls.test.ts',
  'test/scenario/succession.test.ts',
  // Further libraries and suites in a browser. CI has React Hook Form, MUI, CodeMirror and the scenarios of Web Locks.
  'test/browser/hook-form.spec.ts',
  'test/browser/lexical.spec.ts',
  'test/browser/web-locks-frames.spec.ts',
  'test/browser/web-locks-suite.spec.ts',
]

/** `main` is the part of `npm test`. Null stands for all files. */
export type Part = 'main' | 'more' | null

/** The part that COMITY_PART names. Throws a `TypeError` for any other value. */
export function chosenPart(): Part {
  const part = process.env['COMITY_PART'] || null
  if (part === null || part === 'main' || part === 'more') return part
  throw new TypeError(`COMITY_PART: expected main or more, got ${part}`)
}

/** The files of Vitest and Playwright, as paths from the repository's root. */
export function findTestFiles(): string[] {
  return ['bench', 'demo', 'examples', 'src', 'test']
    .flatMap((folder) =>
      readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((file) => `${folder}/${file}`),
    )
    .map((file) => file.replaceAll('\\', '/'))
    .filter((file) => /\.(test|spec)\.tsx?$/.test(file) && !file.includes('/node_modules/'))
}

/** The test files that this part does not run. */
export function filesOutside(part: Part): string[] {
  if (part === null) return []
  return part === 'more'
    ? [...mainFiles, ...onlyInAllFiles]
    : findTestFiles().filter((file) => !mainFiles.includes(file))
}
