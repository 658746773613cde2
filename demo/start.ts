/** The start page. It opens no room, and its links keep the room of its address. */
import { hideOtherHosting } from './frame/hosting.js'
import { keepRoomInLinks } from './frame/room-link.js'

hideOtherHosting()
keepRoomInLinks()
addEventListener('hashchange', keepRoomInLinks)
