/** The data that the server sends to pages. */

export interface Person {
  id: string
  name: string
  email: string
}

/** A document in a member's list. Its `id` is the name of its room. */
export interface Entry {
  id: string
  title: string
  secret: string
  owner: string
}

export interface Account {
  user: Person
  documents: Entry[]
}

export interface Sharing {
  people: Person[]
  /** The ticket of the view-only link. Only the owner gets it, so a removed colleague does not have it. */
  ticket: string | null
}

/** What a guest sees beside the text and the summary. `pass` opens the document's photos. */
export interface Cover {
  id: string
  title: string
  pass: string
}
