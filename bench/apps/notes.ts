/** The page of `guest-views.ts`: a member that has 1,000 notes in its store, and the same in a game. */
import { join, type Room } from 'comity'
import { type Guest, type Guests, serveGuests } from 'comity/guests'
import { type Replicated, replicate } from 'comity/reducer'

export type Note = { id: number; text: string; owner: string; isPublic: boolean }

const isFor =
  ({ user }: Guest) =>
  (note: Note) =>
    note.isPublic || note.owner === user
const views = {
  none: null,
  equal: (notes, { role }) => notes.filter((note) => note.isPublic || role === 'staff'),
  own: (notes, guest) => notes.filter(isFor(guest)),
  rebuilt: (notes, guest) =>
    notes.filter(isFor(guest)).map(({ id, text, owner }) => ({ id, text, isMine: owner === guest.user })),
} satisfies Record<string, ((notes: Note[], guest: Guest) => unknown) | null>

export interface Sharing {
  readonly source: 'store' | 'game'
  readonly view: keyof typeof views
}

let room: Room
let guests: Guests
let game: Replicated<Note[], Note>
let notes: Note[]
let share: { dispose(): void } | undefined

const keyOf = ({ id }: Note): string => `note/${String(id).padStart(3, '0')}`

const calls = {
  /** Resolves with a ticket. */
  async serve(name: string, signaling: string, secret: string): Promise<string> {
    room = await join(name, { signaling, secret, iceServers: [] })
    guests = serveGuests(room)
    return guests.invite()
  },

  /** The guests on direct links. */
  linked: (): number =>
    Reflect.get(guests, 'inspection').links.filter(({ isDirect }: { isDirect: boolean }) => isDirect).length,

  /** Each user owns five notes in a row, of which the last is private. */
  async fill(users: readonly string[]): Promise<void> {
    notes = Array.from({ length: 1_000 }, (_, id) => {
      const owner = users[Math.floor(id / 5)] ?? ''
      return { id, text: `note ${id}`.padEnd(40, '.'), owner, isPublic: id % 5 < 4 }
    })
    await Promise.all(notes.map((note) => room.store.set(keyOf(note), note)))
    game = replicate<Note[], Note>(room, 'notes', {
      initial: notes,
      reduce: (all, note) => all.map((old) => (old.id === note.id ? note : old)),
    })
    await game.loaded
  },

  /** Ends the last share. */
  share(name: string, sharing: Sharing): void {
    const view = views[sharing.view]
    const all = room.store.observeAll<Note>('note/')
    const listOf = (entries: typeof all.current): Note[] => [...entries.values()].map(({ value }) => value)
    share?.dispose()
    if (!view) share = guests.share(name, all)
    else if (sharing.source === 'game') share = guests.shareGame(name, game, { view })
    else share = guests.share(name, all, { view: (entries, guest) => view(listOf(entries), guest) })
  },

  async change({ source }: Sharing, id: number, text: string): Promise<void> {
    const note = { ...(notes[id] as Note), text }
    await (source === 'game' ? game.dispatch(note) : room.store.set(keyOf(note), note))
  },
}

declare global {
  var board: Board
}
export type Board = typeof calls
globalThis.board = calls
