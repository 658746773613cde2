/**
 * Which keys of the store are the tasks of a queue. A prefix that ends in a separator, such as `jobs/`, has every key
 * that begins so. A prefix such as `email` also begins `emailSettings`, so it has only the keys that `push` makes:
 * `email~task:ID`, and `emailID` up to 0.15.0. The machine knows only prefixes.
 */

const mark = '~task:'
const wordEnd = /[\p{L}\p{M}\p{N}]$/u
const uuidEnd = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/
const uuidLength = 36

/** The prefix of the tasks that `push` adds to this queue. Each key that begins with it is a task. */
export function taskPrefixOf(queue: string): string {
  return wordEnd.test(queue) ? queue + mark : queue
}

/** Returns a function that tells whether a key is a task of this queue. */
export function isTaskOf(queue: string): (key: string) => boolean {
  const prefix = taskPrefixOf(queue)
  return (key) =>
    key.startsWith(prefix) || (key.length === queue.length + uuidLength && key.startsWith(queue) && uuidEnd.test(key))
}

/** The queue of the prefix with which a page has asked the machine for a task. */
export function queueOf(asked: string): string {
  const queue = asked.endsWith(mark) ? asked.slice(0, -mark.length) : asked.replace(uuidEnd, '')
  return wordEnd.test(queue) ? queue : asked
}
