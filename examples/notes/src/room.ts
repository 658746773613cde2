import type { Room, Value } from 'comity'

interface Person {
  name: string
}

export type NoteRoom = Room<Value, Person>

declare module 'comity/react' {
  interface Register {
    presence: Person
  }
}

/** All notes have this room name. Each has its own secret, and so its own room. */
export const roomName = 'note'

/** `npm run dev` and `npm run preview` answer at this path. */
export const signaling = '/signal'

/** Shows a sentence or an error above the note. */
export type Tell = (notice: string | Error) => void

/** The hue of a person's cursor and badge, 0 to 359. */
export function hueOf(name: string): number {
  return [...name].reduce((hue, letter) => (hue + letter.charCodeAt(0) * 67) % 360, 0)
}
