/** The page: it opens the room of its address, and draws the game below Comity's bar. */
import { openRoom } from 'comity/app'
import { showGame } from './game.js'

const room = await openRoom('rock-paper-scissors', { askName: true })
await showGame(room, document.querySelector('main') ?? document.body)
