/** What the app's code gets of a kept room, in `keep.serve` and in `withRoom`. */

/**
 * The types of a member need those of the DOM, and a plain signaling server has to compile without them. So
 * `comity/node` and `comity/guests` add them here, for each program that imports one of them.
 */
// biome-ignore lint/suspicious/noEmptyInterface: only an interface can be augmented
export interface MemberTypes {}

// biome-ignore lint/suspicious/noExplicitAny: a program without those types still has to compile its calls
type MemberType<Name> = Name extends keyof MemberTypes ? MemberTypes[Name] : any

/** The keeper's own copy of a Yjs document. `D` is `Y.Doc`, which is not named here since Yjs is optional. */
export interface ServedDocument<D extends object = object> {
  /** Its edits reach the pages and the disk. While the keeper refuses the document, it has the last stored state. */
  readonly doc: D
  /** The cursors of pages and guests: an `Awareness` of `y-protocols`. */
  readonly awareness: object
  /** Is resolved already. */
  readonly loaded: Promise<void>
  /**
   * Resolves when all that `doc` has now is on the keeper's disk. Rejects with `LimitExceededError` or `StorageError`
   * if the keeper refuses the document, and with the code `conflict` if it has closed this copy.
   */
  flush(): Promise<void>
}

/** `room` is a `Room` and `guests` a `Guests` if the program imports `comity/node` or `comity/guests`, else `any`. */
export interface ServedRoom {
  /** The name by which the server knows the room: the `roomAddress` of a private room, else its name. */
  readonly address: string
  readonly name: string
  /** The keeper's own member. It may have no majority. Its locks, games and subscriptions end with `signal`. */
  readonly room: MemberType<'room'>
  /** Reading this throws a `TypeError` in an open room. */
  readonly guests: MemberType<'guests'>
  /**
   * Opens a Yjs document from the keeper's disk, until the room closes. Rejects with `TypeError` or `LimitExceededError`
   * for a wrong name, with `StorageError` without the package `y-protocols`, and with the reason of `signal`.
   *
   * The edits of the app and of guests count towards the same limits as those of pages. With `voters: 'keepers'`, a
   * page's typing may arrive 0.7 s late and without cursors, until a guest has come or the app has read `awareness`.
   */
  readonly document: <D extends object = object>(name: string) => Promise<ServedDocument<D>>
  /** Aborts when the room closes. Also aborts when a fault replaces the peer or a document, and then `serve` runs again. */
  readonly signal: AbortSignal
}

export interface WithRoomOptions {
  /** Ends the wait, as for a majority. A write that has begun may still take effect. */
  readonly signal?: AbortSignal | undefined
  /**
   * True: the keeper founds the room if the server knows none at this address. A stored room is opened as it is.
   * `secretOf` has to know a private room already. Default: false.
   */
  readonly create?: boolean | undefined
  /** The times of a room that this call founds, ms, as in `join`. */
  readonly timing?: Partial<MemberType<'room'>['settings']['timing']> | undefined
  /** The limits of a room that this call founds, as in `join`. */
  readonly limits?: Partial<MemberType<'room'>['settings']['limits']> | undefined
}
