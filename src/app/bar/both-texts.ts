/** One text that has all of two. The sentences and lines with which both begin or end stand in it once. */

export function bothTexts(first: string, second: string): string {
  const [one, other] = [partsOf(first), partsOf(second)]
  const isSame = (a = '', b = ''): boolean => a.trim() === b.trim()
  const shorter = Math.min(one.length, other.length)
  let [start, end] = [0, 0]
  while (start < shorter && isSame(one[start], other[start])) start += 1
  while (end < shorter - start && isSame(one.at(-1 - end), other.at(-1 - end))) end += 1
  if (start + end === shorter) return one.length < other.length ? second : first
  const head = one.slice(0, one.length - end).join('')
  // A field of one line would drop a line break, and glue the two together.
  const gap = /\s$/.test(head) ? '' : `${first}${second}`.includes('\n') ? '\n' : ' '
  return head + gap + other.slice(start).join('')
}

/** Each part has the white space that follows it. */
function partsOf(text: string): string[] {
  return text.match(/.*?(?:[.!?] +|\n+|[。！？])|.+/gs) ?? []
}
