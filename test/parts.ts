/**
 * The tests run in two parts: `npm test` needs only Chromium and takes minutes, and `npm run test:more` has the rest.
 * Each file is in one part. `scripts/test.ts` names the part in COMITY_PART; without it, the runners see all files.
 */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { root } from '../scripts/tree.js'

/** The files of `npm run test:more`, as paths from the repository's root. All other files are in `npm test`. */
export const moreFiles: readonly string[] = [
  // These need Firefox, WebKit or Redis.
  'src/command/signal-redis.test.ts',
  'src/signaling/rooms/backend.test.ts',
  'src/signaling/redis/redis.test.ts',
  'test/browser/mixed.spec.ts',
  'test/browser/pairing.spec.ts',
  'test/browser/redis.spec.ts',
  'test/browser/webkit.spec.ts',
  // These need mosquitto, or wait for the claims of foundings.
  'src/nostr/nostr.test.ts',
  'test/node/meeting.test.ts',
  'test/node/outage.test.ts',
  'test/recipes/meeting.test.ts',
  // These play thousands of actions in simulated rooms.
  'src/reducer/deploy.test.ts',
  'src/reducer/merge.test.ts',
  'src/reducer/model.test.ts',
  'src/reducer/reducer.test.ts',
  'src/reducer/reload.test.ts',
  'src/reducer/space.test.ts',
  // These let phones sleep for longer than two leases.
  'src/reducer/online.test.ts',
  'test/scenario/phones.test.ts',
  // This compares the types of all releases.
  'test/released/types/types.test.ts',
  // These plant bugs in the simulator.
  'test/simulation/linearizability.test.ts',
  'test/simulation/planted-in-games.test.ts',
  'test/simulation/planted.test.ts',
  // The installs from git, and beside old versions of the optional packages.
  'test/package/git.test.ts',
  // The installed package with a keeper.
  'test/package/documents.test.ts',
  'test/package/peers.test.ts',
  // `comity serve`.
  'src/command/serve/serve.test.ts',
  'test/package/serve.test.ts',
  // Demos and examples.
  'examples/hierarchy/hierarchy.test.ts',
  'test/package/chess.test.ts',
  'test/package/quiz.test.ts',
  'src/command/demo/demo.test.ts',
  'test/browser/board.spec.ts',
  'test/browser/demo-pairing.spec.ts',
  'test/browser/demo-private.spec.ts',
  'test/browser/demo.spec.ts',
  'test/browser/examples.spec.ts',
  'test/browser/sections.spec.ts',
  'test/browser/game.spec.ts',
  'test/browser/notes.spec.ts',
  'test/browser/offline-demo.spec.ts',
  // These are slow. `npm test` has the unit tests of their subjects, and the main promises in scenarios and browsers.
  'src/client/page/fuzz.test.ts',
  'src/command/backup.test.ts',
  'src/command/keep-outage.test.ts',
  'src/command/keep.test.ts',
  'src/machine/lock/extensions-model.test.ts',
  'src/machine/semaphore/model.test.ts',
  'src/machine/snapshot.test.ts',
  'src/machine/waiting/cost.test.ts',
  'src/raft/groups/chaos.test.ts',
  'src/raft/groups/fuzz.test.ts',
  'test/scenario/write-outcomes.test.ts',
  'test/browser/write-outcomes.spec.ts',
  'test/browser/barrier.spec.ts',
  'test/browser/chaos.spec.ts',
  'test/browser/faults.spec.ts',
  'test/browser/frameworks.spec.ts',
  'test/browser/freeze.spec.ts',
  'test/browser/identity.spec.ts',
  'test/browser/inspector.spec.ts',
  'test/browser/leftovers.spec.ts',
  'test/browser/lexical.spec.ts',
  'test/browser/link/contract.spec.ts',
  'test/browser/lives.spec.ts',
  'test/browser/locks-limits.spec.ts',
  'test/browser/many-rooms.spec.ts',
  'test/browser/mesh.spec.ts',
  'test/browser/orderly-ends.spec.ts',
  'test/browser/recovery.spec.ts',
  'test/browser/reducer.spec.ts',
  'test/browser/roles.spec.ts',
  'test/browser/server-relay.spec.ts',
  'test/browser/transport.spec.ts',
  'test/browser/unreached.spec.ts',
  'test/browser/variables.spec.ts',
  'test/browser/versions.spec.ts',
  'test/browser/week.spec.ts',
  'test/browser/yjs.spec.ts',
  'test/node/containers.test.ts',
  'test/node/threads.test.ts',
  'test/released/keepers.test.ts',
  'test/recipes/reloads.test.ts',
  'test/scenario/carried-deletions.test.ts',
  'test/scenario/channels.test.ts',
  'test/scenario/deciding.test.ts',
  'test/scenario/flush.test.ts',
  'test/scenario/forgotten-votes.test.ts',
  'test/scenario/handover.test.ts',
  'test/scenario/hostile.test.ts',
  'test/scenario/idle-holding.test.ts',
  'test/scenario/idle.test.ts',
  'test/scenario/keeper-outage.test.ts',
  'test/scenario/kept-unmerged.test.ts',
  'test/scenario/many-calls.test.ts',
  'test/scenario/merged-primitives.test.ts',
  'test/scenario/offline-typing.test.ts',
  'test/scenario/orderly-ends.test.ts',
  'test/scenario/roles.test.ts',
  'test/scenario/sleepers.test.ts',
  'test/scenario/slow-lines.test.ts',
  'test/scenario/slow-links.test.ts',
  'test/scenario/succession.test.ts',
  'test/scenario/three.test.ts',
  'test/scenario/tied-writes.test.ts',
  'test/scenario/update.test.ts',
  'test/scenario/yjs.test.ts',
  'test/simulation/goodbyes.test.ts',
  'test/simulation/nights.test.ts',
  'test/simulation/primitives.test.ts',
  'test/simulation/simulation.test.ts',
]

/** `main` is the part of `npm test`. Null stands for both parts. */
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
  return part === null ? [] : findTestFiles().filter((file) => moreFiles.includes(file) !== (part === 'more'))
}
