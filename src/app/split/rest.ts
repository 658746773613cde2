/** What `comity.js`, and a build with `comity/vite`, load after their first script. */
export { forget, join } from '../../client/join.js'
export { deleteRoom, forgetRoom, removePerson, replaceLink } from '../endings.js'
export { openAfter, openRoom } from '../open.js'
export { openInviteAfter, roomsOf } from '../rooms-of.js'
export { observeSummary } from '../summary.js'
