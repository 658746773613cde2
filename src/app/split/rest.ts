/** What a build with `comity/vite` loads after the app's first script. */
export { deleteRoom, forgetRoom, removePerson, replaceLink } from '../endings.js'
export { openAfter, openRoom } from '../open.js'
export { openInviteAfter, roomsOf } from '../rooms-of.js'
export { observeSummary } from '../summary.js'
