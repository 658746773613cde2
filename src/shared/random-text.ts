/** Random ids, for pages, workers and Node. */

/** 128 random bits as base64 for URLs. */
export function randomText(): string {
  return base64Url(crypto.getRandomValues(new Uint8Array(16)))
}

export function base64Url(bytes: Uint8Array): string {
  return btoa(String.fromCharCode(...bytes))
    .replaceAll('+', '-')
    .replaceAll('/', '_')
    .replaceAll('=', '')
}
