/** Tells the operator of the first refusal of each kind. Pages dial again, so a line for each would fill the log. */
import type { Refusal } from '../protocol.js'

/** `message` is what the client was told, if anything. */
export type OnRefusal = (reason: Refusal, message?: string) => void

/** A healthy page meets these, and goes on with another socket. */
const routine: readonly Refusal[] = ['replaced', 'socket-full', 'idle']
/** The most code units of a message, which may quote the client. */
const messageMax = 200

const remedies: Partial<Record<Refusal, string>> = {
  'address-full': 'If many users share one router, raise the limit connectionsPerAddress or roomsPerAddress',
  'account-full': 'With identify, the limits connectionsPerAddress and roomsPerAddress count for each account',
  'server-full': 'The limits are connections and rooms, and those of the keeper',
  'room-full': 'The limit is peersPerRoom',
  'relay-quota': 'The limits are relayBytesPerSecond and relayAddressBytesPerSecond',
  origin: 'If that page is yours, add it to origins',
  version: 'Update Comity in the page or in the server',
  'server-error': 'A hook, such as authorize, or the keeper has thrown',
}

/** The result calls `warn` with one line for each reason. */
export function warnOfRefusals(warn: (line: string) => void): OnRefusal {
  const told = new Set(routine)
  return (reason, message) => {
    if (told.has(reason)) return
    told.add(reason)
    const what = `refused a page with ${reason}${message ? `: ${JSON.stringify(message.slice(0, messageMax))}` : ''}`
    warn([what, remedies[reason], 'Further such refusals are not logged'].filter(Boolean).join('. '))
  }
}
