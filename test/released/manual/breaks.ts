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
export const outdatedTests: readonly string[] = []

/** The breaks since the latest release. Each release begins with an empty list. */
export const breaks: readonly DeliberateBreak[] = [
  {
    upgrade:
      "Let a Cancel button call `record.discard`, if it only calls React Hook Form's `reset()` or `form.reset()`.",
  },
  { upgrade: 'Load a template into a form by `setValue`, and not by `reset`.' },
  { upgrade: 'Pass a value to `record.save`, if a script sets it before the person has acted and it has to be saved.' },
  {
    upgrade: 'Add the new texts to a translation of the banner, or give it the type `Partial<BannerWords>`.',
    types: 'dates keepRows question removeRows rows unanswered'
      .split(' ')
      .map((name) => `BannerWords.${name} is required now`),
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
