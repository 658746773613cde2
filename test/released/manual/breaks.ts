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

/** Tests of the latest release that fail although their samples work, each as `FILE: TITLE`. Each release begins with none. */
export const outdatedTests: readonly string[] = [
  // Its table lacks `BarrierDeletedError`.
  'test/recipes/errors-and-limits.test.ts: has every error class with its code and fields, and every code',
]

/** Replacements in that release's tests, for helpers that have moved. Each release begins with none. */
export const movedHelpers: NonNullable<DeliberateBreak['edits']> = [
  ['test/recipes/queues.test.ts', '../../src/simulation/users/', '../simulation/users/'],
]

function required(type: string, members: string): string[] {
  return members.split(' ').map((name) => `${type}.${name} is required now`)
}

/** The breaks since the latest release. Each release begins with an empty list. */
export const breaks: readonly DeliberateBreak[] = [
  {
    upgrade:
      "Let a Cancel button call `record.discard`, if it only calls React Hook Form's `reset()` or `form.reset()`.",
  },
  { upgrade: 'Load a template into a form by `setValue`, and not by `reset`.' },
  { upgrade: 'Pass a value to `record.save`, if a script sets it before the person has acted and it has to be saved.' },
  {
    upgrade: 'Add the new texts to a translation of the banner or the bar, or give it a `Partial` type.',
    types: [
      ...required('BannerWords', 'dates keepRows question removeRows rows unanswered earlierWaits goneOut loggedOut'),
      ...required('BannerWords', 'maybeCreated old otherAccount pressedByOther reload send unchecked'),
      ...required('Words', 'discard discardAnyway discardQuestion draftAsks draftDeleted draftRefused idle'),
      ...required('Words', 'logOutOffline notSaved recordTitle'),
    ],
  },
  {
    upgrade: 'Give `space` in each answer of `identify`: `null` if all accounts share their rooms, which keeps them.',
    types: ['Login.space is required now', 'Login.space may now be null', 'Login.space no longer takes undefined'],
  },
  { upgrade: 'Pass `stayAwake: true` beside `login` in a page that gets no input.' },
  { upgrade: 'With `--identify` and `--trust-proxy`, let the proxy set `X-Forwarded-Host` and `X-Forwarded-Proto`.' },
  { upgrade: "Pass `create` if a form has the id `'new'`." },
  { upgrade: "Compare the result of `record.save(formData)` with `'refused'`, since it no longer rejects then." },
  {
    upgrade: "Offer `record.send()` in the app's own banner, and add the new members to a mock of the records.",
    types: [
      ...required('OpenRecord', 'send'),
      ...required('RecordState', 'id unconfirmed'),
      ...required('RecordView', 'id send unconfirmed'),
      ...required('Records', 'changed deleted'),
    ],
  },
  { upgrade: "Show a question's `reason`, if the app draws its own.", types: ['FieldConflict.reason is required now'] },
  {
    upgrade: 'Pass the whole result of `useForm`, and not only some of its calls.',
    types: [
      'HookForm.handleSubmit is required now',
      'HookForm.setValue is required now',
      'HookForm.subscribe(options) no longer takes { formState: { values: true; }; callback(): void; }',
      'HookForm.watch is required now',
    ],
  },
  { upgrade: 'Convert a number field with `Number` before you compute with it, since `01067` is a string.' },
]
