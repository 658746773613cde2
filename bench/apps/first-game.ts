/** The game of `first-visit.ts`, whose board is its last move. */
import { openRoom } from 'comity/app'
import { replicate } from 'comity/reducer'
import { showNote } from './first-page.js'
import { offer } from './first-room.js'

const room = await openRoom('first')
const game = replicate<string, string>(room, 'game', { initial: '', reduce: (_board, move) => move })
const show = showNote((text) => game.dispatch(text))
game.subscribe((board) => show(board))
offer(room)
