/** The data that the server sends to pages. */

export interface Person {
  id: string
  name: string
  email: string
}

export interface User extends Person {
  isAdmin: boolean
}

export interface Colleague extends Person {
  isSuspended: boolean
}

/** A line of "People". `isBarred`: the removal of this member has begun, and is not complete. */
export interface Member extends Colleague {
  isBarred: boolean
}

/** Why a browser's login has ended without a logout. */
export interface EndedLogin {
  cause: 'suspension' | 'password' | 'expiry'
}

/** A line of the administrator's list. `owned` counts documents. */
export interface ListedUser extends Colleague {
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
  people: Member[]
  /** The ticket of the view-only link. Only the owner gets it, so a removed colleague does not have it. */
  ticket: string | null
}

/** What a guest sees beside the text and the summary. `signature` opens the document's photos. */
export interface Cover {
  id: string
  title: string
  signature: string
}
