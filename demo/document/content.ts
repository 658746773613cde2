/** What the document says until a person edits it. */

const defaults: readonly string[] = [
  'Press “Edit” and change this text. Every page that is open on this document shows it as you type. The pages keep the text. If the demo has a server, that keeps a copy too, and can read it unless the room is private.',
  'Each paragraph has a lock, so one page edits it at a time. While another page edits it, “Wait to edit” puts you in line. You get the paragraph as soon as that page presses “Done” or closes.',
  'The pages elect one of them as their leader, and the leader puts all requests in order (with Raft). Close the leader’s tab: the others elect a new one within a second, and the order stays as it was.',
  'A page may fall asleep while it holds a lock. So each time a paragraph is locked, the lock gets a larger number, the fencing token. Every write carries that number, and the room refuses a write with an old one.',
  'A change counts when a majority of the voters has it on disk. While no majority can be reached, this page says which members are missing. You can edit without them: your changes are merged when you meet again.',
  'The text is stored in the browsers of its readers. Close all the tabs and open one again: the text is still there.',
]

export interface Part {
  /** From 1, as in the page. */
  readonly number: number
  readonly lock: string
  readonly key: string
  /** Where the grants of the lock are counted. Not in `key`: opening a paragraph must not conflict with an edit made apart. */
  readonly grantKey: string
  readonly text: string
}

export const parts: readonly Part[] = defaults.map((text, index) => ({
  number: index + 1,
  lock: `paragraph/${index + 1}`,
  key: `paragraph/${index + 1}`,
  grantKey: `grant/${index + 1}`,
  text,
}))
