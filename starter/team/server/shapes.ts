/** The data that the server sends to pages. */

export interface Person {
  id: string
  name: string
  email: string
}

export interface User extends Person {
  isAdmin: boolean
}

/** A line of the administrator's list. `owned` counts documents. */
export interface ListedUser extends Person {
  isSuspended: boolean
  owned: number
}

/** A document in a member's list. Its `id` is the name of its room. */
export interface Entry {
  id: string
  title: string
  secret: string
  owner: string
}

export interface Account {
  user: User
  documents: Entry[]
  /** The ids of documents that the user has left, was removed from, or that are deleted. Browsers erase only these. */
  ended?: string[]
}

export interface Sharing {
  people: Person[]
  /** The ticket of the view-only link. Only the owner gets it, so a removed colleague does not have it. */
  ticket: string | null
}

/** What a guest sees beside the text and the summary. `signature` opens the document's photos. */
export interface Cover {
  id: string
  title: string
  signature: string
}
