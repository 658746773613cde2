/** A deliberate change that stops a program which follows the latest release's manual. */
export interface DeliberateBreak {
  /** What such a program has to change. The changelog has this step too. */
  readonly upgrade: string
  /** What `types.test.ts` reports for it. */
  readonly types?: readonly string[]
  /** The tests that fail for it in `samples.test.ts`, each as `FILE: TITLE`. */
  readonly samples?: readonly string[]
  /** The upgrade step as replacements in that release's files, for samples that have to run after it. */
  readonly edits?: readonly (readonly [file: string, before: string, after: string])[]
}

const takersOfJoinOptions = ['JoinOptions', 'OpenInviteOptions', 'RoomsOptions', 'join(options)', 'openRoom(options)']

/** The breaks since the latest release. Each release begins with an empty list. */
export const breaks: readonly DeliberateBreak[] = [
  {
    upgrade: 'Delete `largeStore`. Each room has the larger limit.',
    types: [...takersOfJoinOptions, 'KeepOptions'].map((taker) => `${taker}.largeStore is gone`),
  },
  {
    upgrade: "Replace `defaults: '2027-01'` with `'2027-02'`, or delete it if the room has a mailbox.",
    types: takersOfJoinOptions.map((taker) => `${taker}.defaults no longer takes "2027-01"`),
  },
  {
    upgrade: 'Delete the option `witness` of `mailbox`. Each mailbox has one.',
    types: ['mailbox(options).witness is gone'],
  },
  {
    upgrade: 'Add `synced` to an object of the type `ProviderEvents`, and `rights` to one of `GuestProviderEvents`.',
    types: ['ProviderEvents.synced is required now', 'GuestProviderEvents.rights is required now'],
  },
  {
    upgrade: 'Pass `create: true` or a `directory` in a Node script that founds its room.',
    edits: [
      ['test/recipes/keeper.test.ts', '{ webrtc: false, ...options }', '{ create: true, webrtc: false, ...options }'],
      [
        'test/recipes/node.test.ts',
        '{ signaling, secret, webrtc: false })',
        '{ signaling, secret, webrtc: false, create: true })',
      ],
      [
        'test/recipes/node.test.ts',
        'join: createNodeRooms().join, signaling',
        'join: (name, options) => createNodeRooms().join(name, { create: true, ...options }), signaling',
      ],
      [
        'test/recipes/meeting.test.ts',
        'join: createNodeRooms().join, secret',
        'join: (name, options) => createNodeRooms().join(name, { create: true, ...options }), secret',
      ],
    ],
  },
  {
    upgrade: 'Pass `timeout: 30_000` to a barrier that has to pass without a slow party.',
    edits: [['docs/reference/barriers.md', "('step', { parties: 2 })", "('step', { parties: 2, timeout: 30_000 })"]],
  },
  {
    upgrade:
      "Show `onWaiting`: a lone page's decision waits until the mailbox has it. `recover()` decides without the box.",
    samples: [
      'test/recipes/mailbox.test.ts: gives people who come in turn one ticket each, and says when only this device has one',
      'test/recipes/mailbox.test.ts: [X7][X8] her call has won and saved follows, but only his seat is ever shown as final',
      'test/recipes/mailbox.test.ts: says "Saved" only after the work of an earlier visit has gone out',
    ],
  },
  {
    upgrade: 'Expect the newest text of a returning page one answer of the mailbox sooner.',
    samples: [
      'test/recipes/alone.test.ts: a lone page shows its last title, says that it loads, and goes on from the saved work',
    ],
  },
  {
    upgrade: 'Update each page and keeper of a release before 0.13.0.',
    samples: [
      'test/recipes/barriers.test.ts: [S10] in machine version 4, a party that catches up by a snapshot hears {"phase":1,"late":false}',
      'test/recipes/barriers.test.ts: [S10] in machine version 3, a party that catches up by a snapshot hears {"phase":40,"late":true}',
    ],
  },
  { upgrade: "After the page's own `delete` of a key, begin a new `editKey`. The deletion has finished the open one." },
  { upgrade: 'Delete code that saves the `draft` of an `editKey` elsewhere. It is an entry of `room.unmerged`.' },
]
