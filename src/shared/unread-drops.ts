/** The dropped actions that an app does not read. A game knows them and the bar shows them, and neither loads the other. */

/** Those of one game. */
export interface UnreadDrops {
  readonly entries: readonly { readonly id: string; readonly message: string }[]
  dismiss(ids: readonly string[]): Promise<void>
}

/** By the room's peer. `game` is the same object for each call of one game, and no entries end its notice. */
export const dropListeners: WeakMap<object, (game: object, drops: UnreadDrops) => void> = /* @__PURE__ */ new WeakMap()
