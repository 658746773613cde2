/** A deliberate change that stops a program which follows the latest release's manual. */
export interface DeliberateBreak {
  /** What such a program has to change. The changelog has this step too. */
  readonly upgrade: string
  /** What `types.test.ts` reports for it. */
  readonly types?: readonly string[]
  /** The tests that fail for it in `samples.test.ts`, each as `FILE: TITLE`. */
  readonly samples?: readonly string[]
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
]
