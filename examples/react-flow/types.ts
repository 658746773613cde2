export type Box = { position: { x: number; y: number }; label: string }

declare module 'comity' {
  interface Register {
    store: { [key: `box/${string}`]: Box }
    presence: { x: number; y: number }
  }
}
