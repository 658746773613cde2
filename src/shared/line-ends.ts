/** A textarea ends each line with LF. This gives such a text CRLF again, if the stored text `old` has those. */
export function withLineEndsOf(old: unknown, text: string): string {
  return typeof old === 'string' && old.includes('\r\n') ? text.replace(/\r?\n/g, '\r\n') : text
}
