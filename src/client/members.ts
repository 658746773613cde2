import type { MemberRecord } from '../contract/messages.js'
import { isKeeperId } from '../shared/keeper.js'
import { decodeValue } from '../shared/value.js'
import type { Member } from './room.js'
import { memoize } from './unchanged.js'

type OwnRecord = MemberRecord & { readonly self: boolean }

/**
 * Returns a function that makes `room.members` from the worker's records. The list, each member and
 * each `state` stay the same object until they change.
 */
export function memberLister<P>(): (records: readonly MemberRecord[], self: string) => readonly Member<P>[] {
  let makers = new Map<string, (record: OwnRecord) => Member<P>>()
  const list = memoize((records: readonly OwnRecord[]) => {
    const before = makers
    makers = new Map()
    return records.map((record) => {
      const make = before.get(record.peerId) ?? memberMaker<P>()
      makers.set(record.peerId, make)
      return make(record)
    })
  })
  return (records, self) => list(records.map((record) => ({ ...record, self: record.peerId === self })))
}

function memberMaker<P>(): (record: OwnRecord) => Member<P> {
  const stateOf = memoize((bytes: Uint8Array | null) => (bytes ? (decodeValue(bytes) as P) : undefined))
  return memoize((record) => ({
    ...record,
    ...(isKeeperId(record.browserId) && { keeper: true }),
    user: record.user,
    state: stateOf(record.state),
  }))
}
