// The app's imports of 'comity/app' lead here (see meeting.ts). So each room gets the options of room.ts, also that of
// a sample which is pasted over the main file. The options of a call win.
import * as comity from 'comity/app'
import { keepForOffline } from './offline.ts'
import { options } from './room.ts'

export * from 'comity/app'

export const openRoom = (async (name: string, own?: comity.OpenRoomOptions) => {
  const room = await comity.openRoom(name, withOptions(own))
  keepForOffline(room)
  return room
}) as typeof comity.openRoom

export const roomsOf: typeof comity.roomsOf = (name, own) => comity.roomsOf(name, withOptions(own))

function withOptions<Own extends object | undefined>(own: Own): Own {
  const given = Object.fromEntries(Object.entries(own ?? {}).filter(([, value]) => value !== undefined))
  const all = { ...options }
  // A call that names a server meets there, and versions need one.
  if ('server' in given) delete all.signaling
  if (given['server'] === false) delete all.versions
  return { ...all, ...given } as Own
}
