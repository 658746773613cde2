/** The stories of `gaps.test.ts`. The fields of each are those of its function in `gaps.closed.ts`. */
export type Story = Readonly<
  | { kind: 'holders'; count: number; role: Role; gaps: readonly (readonly [Gap, ms: number])[] }
  | { kind: 'lockedPhone'; role: Role }
  | { kind: 'typedText'; role: Role }
  | { kind: 'stalls'; count: number }
  | { kind: 'upload'; bytes: number; kbit: number }
  | { kind: 'dialog'; benLeaves: boolean }
  | { kind: 'newRoom'; gap: Gap; until: 'local' | 'ready'; isWorkerSlow?: boolean }
>

/** That of the page which has the gap. */
export type Role = 'leader' | 'follower'

/** Both kinds drop each packet. With `offline` the browser also knows it. */
export type Gap = 'dropped' | 'offline'
