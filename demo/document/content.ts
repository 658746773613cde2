/** What the document says until a person edits it. Paragraph N has the key and the lock `paragraph/N`, from 1. */
export const samples: readonly string[] = [
  'Click here and type. Each page that has this document open shows your text as you type it, and your name above it.',
  'Each paragraph has a lock, which your first letter takes. “Edit” keeps that lock until “Done”, also while you look at another tab. There, “Wait to edit” puts you in line.',
  'The pages elect a leader, which puts all requests in order (with Raft). Close the leader’s tab: the others elect a new one, and the line stays as it was.',
  'A page may fall asleep while it holds a lock. So each grant of a lock has a larger number, the fencing token, and the room refuses a write with an old one.',
  'You can type offline too. Your text is merged when you are back, and the bar asks if another person has changed the same paragraph.',
  'The text is stored in the browsers of its editors. Close all tabs and open one again: the text is still there.',
]

export const keyPrefix = 'paragraph/'
