/** Plays as a guest, and reports the time from each dispatch to its view, ms. */
import { visit } from 'comity/guests'
import { report, server, ticket } from './visit.js'

/** The single moves that are timed, after one that begins the game. With their pauses they fit into the wait for a report. */
const moves = 24
/** The pause before a move, ms: the checkpoint of the last one is written by then, as between two turns. */
const pause = 700
/** The length of a stream, ms: long enough for a lag to build up. */
const streamFor = 10_000

/** The moves in a second of a guest that awaits no result. It is 0 for single moves. */
const rate = Number(new URLSearchParams(location.search).get('rate'))
const table = await visit(ticket, { signaling: server, iceServers: [], serverRelay: false })
const game = table.game<{ own: number; count: number }, number>('answers')
await game.dispatch(0)
const before = game.current?.count ?? 0

async function move(answer: number, after: number): Promise<number> {
  await new Promise((resolve) => setTimeout(resolve, after))
  const began = performance.now()
  await game.dispatch(answer)
  const { own = 0, count = 0 } = game.current ?? {}
  if (own < answer) throw new Error('the view lacks a confirmed answer')
  if (count - before !== own) throw new Error('the answers have not counted once each, in order')
  return performance.now() - began
}

if (rate > 0) {
  const length = (rate * streamFor) / 1_000
  report(await Promise.all(Array.from({ length }, (_, i) => move(i + 1, pause + (i * 1_000) / rate))))
} else {
  const times: number[] = []
  for (let answer = 1; answer <= moves; answer++) times.push(await move(answer, pause))
  report(times)
}
