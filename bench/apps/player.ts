/** Plays as a guest, and reports the time from each dispatch to its view, ms. */
import { visit } from 'comity/guests'
import { report, server, ticket } from './visit.js'

/** The moves that are timed, after one that begins the game. With their pauses they fit into the wait for a report. */
const moves = 24
/** The pause before a move, ms: the checkpoint of the last one is written by then, as between two turns. */
const pause = 700

const table = await visit(ticket, { signaling: server, iceServers: [], serverRelay: false })
const game = table.game<{ own: number }, number>('answers')
const times: number[] = []
await game.dispatch(0)
for (let answer = 1; answer <= moves; answer++) {
  await new Promise((resolve) => setTimeout(resolve, pause))
  const began = performance.now()
  await game.dispatch(answer)
  if (game.current?.own !== answer) throw new Error('the view lacks a confirmed answer')
  times.push(performance.now() - began)
}
report(times)
