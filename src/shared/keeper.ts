/**
 * How a keeper is told from a browser (M7): by its browser id. Signaling, greetings and sessions of
 * every version carry that id, so a page knows a keeper before it has a link to it.
 */

/** Browsers draw their ids at random, so none begins like this. */
const keeperPrefix = 'keeper-'

/** The browser id of a keeper whose disk has this id. */
export function keeperIdOf(diskId: string): string {
  return keeperPrefix + diskId
}

export function isKeeperId(browserId: string | null | undefined): boolean {
  return browserId?.startsWith(keeperPrefix) === true
}

/** What a client of a deleted room is told. */
export const deletedMessage = 'the server has deleted this room'
