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
export const breaks: readonly DeliberateBreak[] = []
