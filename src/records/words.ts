/** Each text of the banner. */
import { checkMembers, typeOf } from '../client/arguments.js'

/** The texts of the banner. An app passes those that it wants to replace. */
export interface BannerWords {
  /** Stands for a name that has not loaded. */
  someone: string
  loading: string
  notLoaded(why: string): string
  deleted: string
  loggedOut: string
  otherAccount: string
  viewing(names: readonly string[]): string
  editing(name: string, since: Date): string
  editingElsewhere: string
  asked(name: string): string
  declined(name: string): string
  takenOver(name: string): string
  asks(name: string): string
  /** Follows another text, if the person has a draft that she cannot save now. */
  kept: string
  youEdit: string
  unsaved: string
  withoutLock: string
  notStored: string
  saving: string
  waiting: string
  login: string
  refused(why: string): string
  conflict: string
  /** Replaces `conflict` if a question has another reason than an overlap. The next three name those reasons. */
  question: string
  dates: string
  unanswered: string
  rows: string
  /** Why a save waits for her yes. */
  old: string
  unchecked: string
  pressedByOther: string
  maybeCreated: string
  saved: string
  goneOut: string
  earlierWaits: string
  /** The heading of a question, from the label and the name of its field. */
  field(label: string, name: string): string
  /** A value in a question, from its English text, the value itself and the name of its field. */
  value(text: string, value: unknown, name: string): string
  theirs: string
  earlier: string
  mine: string
  ask: string
  withdraw: string
  takeOver: string
  editHere: string
  handOver: string
  decline: string
  stop: string
  discard: string
  send: string
  reload: string
  keepTheirs: string
  keepEarlier: string
  keepMine: string
  keepBoth: string
  keepRows: string
  removeRows: string
}

const english: BannerWords = {
  someone: 'A colleague',
  loading: 'Loading…',
  notLoaded: (why) => `The record could not be loaded: ${why}`,
  deleted: 'This record was deleted.',
  loggedOut: 'This form was closed for a logout. Log in again, or reload the page.',
  otherAccount: 'Another account has logged in at this browser. Reload the page to go on with that account.',
  viewing: (names) => `Also here: ${names.join(', ')}.`,
  editing: (name, since) => `${name} is editing, since ${timeOf(since)}.`,
  editingElsewhere: 'You are editing in another tab or on another device.',
  asked: (name) => `You have asked ${name}. Without an answer, you can edit in 30 seconds.`,
  declined: (name) => `${name} has declined.`,
  takenOver: (name) => `${name} has taken over.`,
  asks: (name) => `${name} asks to edit, and can do so in 30 seconds unless you decline.`,
  kept: 'Your unsaved changes are kept.',
  youEdit: 'You are editing.',
  unsaved: 'You have unsaved changes.',
  withoutLock: 'No connection to your colleagues, so you are editing without the lock.',
  notStored: 'Keep this page open: your changes are not stored on this device.',
  saving: 'Saving…',
  waiting: 'Not saved yet. Your changes will be sent when the server answers.',
  login: 'Not saved yet. Your changes will be sent when you have logged in again.',
  refused: (why) => `Not saved: ${why}`,
  conflict: 'Not saved yet. These fields were also changed elsewhere.',
  question: 'Not saved yet. Please answer first.',
  dates: 'Another date was changed elsewhere. With yours, the two would change their order.',
  unanswered: 'Your last save got no answer. “Theirs” is what is saved now, which may be your work or someone else’s.',
  rows: 'These rows are no longer in the form:',
  old: 'Not saved yet. This save has waited for over a day. Should it still be sent?',
  unchecked: 'Not saved yet. Your login cannot be checked. Send it if no other person has logged in at this browser.',
  pressedByOther: 'Not saved yet. Another account has used this browser. Are these your changes?',
  maybeCreated: 'Your save got no answer, so this record may exist already. Look for it before you send it again.',
  saved: 'Saved.',
  goneOut: 'Your save had already gone out, so it could not be cancelled.',
  earlierWaits: 'Your last new record will be sent when the server answers.',
  field: (label) => label,
  value: (text) => text,
  theirs: 'Theirs',
  earlier: 'Earlier',
  mine: 'Mine',
  ask: 'Ask to edit',
  withdraw: 'Withdraw',
  takeOver: 'Take over',
  editHere: 'Edit here',
  handOver: 'Hand over',
  decline: 'Decline',
  stop: 'Stop editing',
  discard: 'Discard mine',
  send: 'Send it',
  reload: 'Reload',
  keepTheirs: 'Keep theirs',
  keepEarlier: 'Keep the earlier one',
  keepMine: 'Keep mine',
  keepBoth: 'Keep both',
  keepRows: 'Keep them',
  removeRows: 'Remove them',
}

function timeOf(time: Date): string {
  const isToday = time.toDateString() === new Date().toDateString()
  return time.toLocaleString(undefined, { timeStyle: 'short', ...(!isToday && { dateStyle: 'medium' }) })
}

/** The English words with the app's on top. Throws a `TypeError` that names an unknown word, or one of the wrong kind. */
export function checkWords(given: unknown): BannerWords {
  const own = Object.entries(checkMembers(given, 'words')).filter(([, word]) => word !== undefined)
  for (const [key, word] of own) {
    if (!Object.hasOwn(english, key)) throw new TypeError(`words.${key}: the banner has no such word`)
    const type = typeof english[key as keyof BannerWords]
    if (typeof word !== type) throw new TypeError(`words.${key}: expected a ${type}, got ${typeOf(word)}`)
  }
  return { ...english, ...Object.fromEntries(own) }
}
