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

const requiredNow = (type: string, members: string): string[] =>
  members
    .split(/\s+/)
    .flatMap((name) => [`${type}.${name} is required now`, `${type}.${name} no longer takes undefined`])

/** Tests of the latest release that fail although their samples work, each as `FILE: TITLE`. Each release begins with none. */
export const outdatedTests: readonly string[] = [
  // That release's table cannot have a class that came later.
  'test/recipes/errors.test.ts: has each error class that another entry exports, with its entry, code and fields',
  // It takes a page offline once another page shows its grant, which can be before the page itself has heard of that.
  'test/recipes/tutorial.test.ts: a double click asks for the microphone once, and a speaker who has lost it can ask again',
]

/** The breaks since the latest release. Each release begins with an empty list. */
export const breaks: readonly DeliberateBreak[] = [
  {
    upgrade: 'Give a translation that lacks texts the type `Partial<Words>` or `Partial<VersionWords>`.',
    types: [
      ...requiredNow(
        'AppWords',
        `askForLink away beingEdited closeTab conflicts copyLink copyRoom copyStays copyWaits deleteNow
    deleteQuestion deleteRoom dropped haveLink justMade keepAll keepBoth keyTitle later newLink ok
    oldLink people removeLastCopy removePerson removeRoom replaceLink replaceNow replaceQuestion
    replaced roomDeleted show whyDropped workWaits`,
      ),
      ...'drafts logOutAnyway logOutUnsent loginChanged notHere notLoggedIn stay ticked turnedAway unticked'
        .split(' ')
        .map((name) => `AppWords.${name} is required now`),
      ...requiredNow(
        'VersionWords',
        `close confirmUndo editing look looking notKept ok replaced restoredBy restoredByYou stays undoKeeps
    undoQuestion`,
      ),
      ...['offlineEdits', 'undoneBy', 'undoneByYou'].map((name) => `VersionWords.${name} is required now`),
    ],
  },
  {
    upgrade:
      'Give a second server its own folder of mailboxes or `--no-mailbox`. In a deploy, stop the old server within 30 s of the start of the new one.',
  },
  {
    upgrade: 'Update pages and keepers of 0.15.0 or earlier, which get `IncompatiblePeerError`.',
    samples: [
      'test/recipes/queues.test.ts: [F5] work() follows the old rules in a room of machine version 3, and says so once',
    ],
  },
  { upgrade: 'Await `loaded` before you overwrite a variable that the page reads.' },
  { upgrade: 'Pass `create: true` to `openRoom`, if a `secret` is new and its room has to open offline.' },
  {
    upgrade: 'Also watch `room.error` for a failed start, since `openRoom` can resolve before its worker has started.',
  },
  { upgrade: 'Call `release()` or end the callback, before you write the key of the name of a lock that is lost.' },
  {
    upgrade:
      'Pass your own values to `join` in place of `room.settings.timing`, whose `barrier` and `ballot` can be `Infinity`.',
  },
  {
    upgrade:
      "Pass `tickets: true` to `room.import()`, or `--tickets` to `comity import`, if guests' links have to go on working.",
  },
  {
    upgrade: 'Pass `parties: 1` to a ballot that counts users, if one person may decide alone.',
    edits: [
      ['docs/guide/ballots.md', "propose('budget/may', 80)", "propose('budget/may', 80, { parties: 1 })"],
      ['docs/guide/choosing.md', "propose('budget', 80)", "propose('budget', 80, { parties: 1 })"],
    ],
  },
  {
    upgrade:
      "Abort a proposal's `signal`, or give it a `fence`, if its ballot has to end with the proposer's page. Propose again if a ballot is `undecided` since a voter has gone.",
  },
  {
    upgrade:
      'Use one name for the rounds of a barrier that counts users or has values. A room refuses the 4,097th name, and values beyond 4 MiB.',
  },
]
