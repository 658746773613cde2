/** The released names of `comity/app`. `npm run types` fails if one is gone. */
export {
  type AskName,
  type Cause,
  inviteLink,
  type NameAnswer,
  nameRoom,
  type OpenRoomOptions,
  observePeople,
  observeSummary,
  openRoom,
  type People,
  type Person,
  type Summary,
  type VersionWords,
  type Words,
} from '../../../src/app/index.js'
