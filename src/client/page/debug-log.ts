/** The option `debug`: the events of the worker and the failures of the page, a line each. */
import { logText } from '../../shared/log-text.js'
import type { PagePeer } from './peer.js'

/** Calls `write` for the rest of the peer's life. */
export function startDebugLog(peer: PagePeer, write: (line: string) => void): void {
  const log = (topic: string, text: string): void => {
    // The name of a private room is known only to its members.
    const line = logText(`comity ${peer.hasSecret ? '(private)' : JSON.stringify(peer.name)} ${topic}: ${text}`)
    // In a microtask, so that a function that throws cannot stop the peer.
    queueMicrotask(() => write(line))
  }
  peer.connection.watch({ type: 'log' }, (value) => {
    if (value.type === 'log') for (const { topic, text } of value.entries) log(topic, text)
  })
  // A wait asks its rules four times a second, and mostly gets the same two.
  let recent: string[] = []
  peer.goingOn.log = (rule) => {
    if (!recent.includes(rule)) log('rule', rule)
    recent = [rule, recent[0] ?? '']
  }
  peer.connection.listen({ ended: ({ message }) => log('end', message) })
  peer.onfailure(({ message }) => log('error', message))
}
