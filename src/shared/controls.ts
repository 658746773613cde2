/** What a merge and its question know of the controls that show a key (N13). A browser stores it, so it is plain data. */

export interface ControlKind {
  /** Its name within the key's record. Absent if it has the whole key. */
  readonly member?: string | undefined
  /** As the control's `type`. */
  readonly type: string
  readonly label?: string | undefined
  /** False if the app has disabled it, or has made it read-only. */
  readonly isOpen: boolean
  /** The value that it shows while the room has none. */
  readonly initial?: string | number | boolean | null | undefined
  /** For a select or a group of radios: the text that a person sees for each value. */
  readonly options?: readonly (readonly [value: string, text: string])[] | undefined
}

/** One for each member. Empty if no form is known to show the key. */
export type Controls = readonly ControlKind[]
