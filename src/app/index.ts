/** `comity/app`: one call opens the room of the page's address, and `roomsOf` has several. See docs/reference/app.md. */
export { inviteLink, nameRoom, openRoom } from './open.js'
export type { OpenRoomOptions } from './options.js'
export { observePeople, type People, type Person } from './people.js'
export type { AskName, NameAnswer } from './person.js'
export { type ListedRoom, type OpenInviteOptions, type Rooms, type RoomsOptions, roomsOf } from './rooms-of.js'
export { type Cause, observeSummary, type Summary } from './summary.js'
export type { VersionWords } from './versions/words.js'
export type { AppWords as Words } from './words.js'
