/** A first visit by `rooms.open` (R4). */
import { checkMembers } from '../../client/arguments.js'
import { roomOfInvite } from '../link/address.js'
import { isBarred } from '../link/history.js'
import { parseInvite } from '../link/invite.js'
import { beginFirstVisit, type FirstVisit, type Invitation } from './visit.js'

/** The options of that call, over those of `roomsOf`. Throws `TypeError` for wrong ones. */
export function optionsOfOpen(common: Readonly<Record<string, unknown>>, more: unknown): Record<string, unknown> {
  const own = checkMembers(more, 'options')
  if ('secret' in own) throw new TypeError('options.secret: expected none beside an invite')
  const merged = Object.entries(own).map(([key, value]) => [key, value === undefined ? common[key] : value])
  return { ...common, ...Object.fromEntries(merged) }
}

/** As `beginFirstVisit`, for the text of an invite. */
export function firstVisitOfInvite(
  name: string,
  text: string,
  options: object,
  linkTo: Invitation['linkTo'],
  mayLackMailbox: boolean,
): FirstVisit | undefined {
  const invite = parseInvite(text)
  if (typeof location === 'undefined' || !invite || invite.isCut || isBarred(invite.secret)) return undefined
  return beginFirstVisit(name, options, { invite, list: () => roomOfInvite(name, text), linkTo, mayLackMailbox })
}
