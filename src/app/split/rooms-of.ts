/** `roomsOf` in a build with `comity/vite`. A first visit opens ahead of the later chunk, and all else waits for that. */
import { unlessAborted } from '../../client/aborted.js'
import { checkObject } from '../../client/arguments.js'
import { LoadableValue } from '../../client/observable.js'
import { checkRoomName } from '../../client/options.js'
import type { Room } from '../../client/room.js'
import { firstVisitOfInvite, optionsOfOpen } from '../first/invite.js'
import type { FirstVisit } from '../first/visit.js'
import { checkInvite, checkLink, isAnchorOf } from '../link/app-links.js'
import type { KnownRoom } from '../link/known-rooms.js'
import { inviteTo, loadDecoded } from '../link/links.js'
import type { ListedRoom, OpenInviteOptions, Rooms, RoomsOptions } from '../rooms-of.js'
import { mayLackMailbox } from './early.js'
import { loadPatiently, rest } from './load.js'

export function roomsOf(name: string, options: RoomsOptions<never>): Rooms<never> {
  if (rest) return rest.roomsOf(name, options)
  checkRoomName(name)
  const { link: given, ...common } = checkObject(options, 'options')
  const link = checkLink(given)
  const linkTo = (room: string | KnownRoom): string => new URL(link(inviteTo(room)), document.baseURI).href
  loadDecoded((anchor) => isAnchorOf(link, anchor))

  const visits = new Set<FirstVisit>()
  const sayFailed = (error: unknown): void => {
    if (visits.size === 0) console.warn(`comity: ${Object(error).message}`)
    for (const first of visits) first.sayFailed(error)
  }
  // The app opens the room of its address in this task, and the later chunk would delay that room's copy.
  const loading = new Promise((resolve) => setTimeout(resolve))
    .then(() => Promise.all([...visits].map(({ answered }) => answered)))
    .then(() => loadPatiently(sayFailed))
  const whole = loading.then((loaded) => loaded.roomsOf<never>(name, options))
  const list = new LoadableValue<readonly ListedRoom[]>([])
  const follow = async (rooms: Rooms<never>): Promise<void> => {
    rooms.subscribe((all) => list.set(all))
    await rooms.loaded
  }
  whole.then(follow).catch((error: unknown) => list.end(error))

  return Object.assign(list, {
    onServer: list.current,
    create: async () => (await whole).create(),
    remove: async (...all: Parameters<Rooms['remove']>) => (await whole).remove(...all),
    async open(text: string, more?: OpenInviteOptions<never>) {
      const [invite, all] = [checkInvite(text), optionsOfOpen(common, more)]
      const first = !rest && firstVisitOfInvite(name, invite, all, linkTo, mayLackMailbox())
      if (!first)
        return (await unlessAborted(whole, more?.signal instanceof AbortSignal ? more.signal : undefined)).open(
          text,
          more,
        )
      visits.add(first)
      const call = async (signal?: AbortSignal): Promise<Room<never>> => {
        await unlessAborted(whole, signal)
        return (await loading).openInviteAfter(first, { invite, linkTo }, options, { ...all, signal })
      }
      return first.open(call, more?.signal)
    },
  })
}
