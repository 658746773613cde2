/** The stories of `gaps.test.ts`. The fields of each are those of its function in `gaps.closed.ts`. */
export type Story = Readonly<
  | { kind: 'holders'; count: number; role: Role; gaps: readonly (readonly [Gap, ms: number])[] }
  | { kind: 'lockedPhone'; role: Role }
  | { kind: 'dialog' }
>

/** That of the page which has the gap. */
export type Role = 'leader' | 'follower'

/** Both kinds drop each packet. With `offline` the browser also knows it. */
export type Gap = 'dropped' | 'offline'
