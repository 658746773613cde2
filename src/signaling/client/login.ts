/** A valid URL for an error or a log, with `***` in place of its user and password. */
export function hideLogin(url: string): string {
  return url.replace(/^(\w+:\/\/)[^/?#]*@/, '$1***@')
}
