/** The watch by which a page that returns lets its host show the store of the box's copy (R2). */

export interface PreviewWatch {
  readonly type: 'preview'
  /** The id of the copy. */
  readonly id: string
  readonly letter: Uint8Array
  /** Set once the page has heard the `PreviewValue` of that letter, from this host or an earlier one. */
  readonly isHeard?: true
}

/** Comes before the first views with the letter's values, and not at all if the host does not show that letter. */
export interface PreviewValue {
  readonly type: 'preview'
  /** For each key that differs, the value until now. Undefined if there was none. */
  readonly replaced: ReadonlyMap<string, Uint8Array | undefined>
}
