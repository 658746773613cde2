/**
 * The rules of `rooms.ts` as a Lua script. Redis runs each call whole and alone, so all processes see one order of
 * events. `backend.test.ts` holds both versions of the rules to the same results.
 *
 * The script answers through the channels of the processes, also to its caller. So an answer cannot overtake an event.
 * Texts of clients arrive as JSON and are never decoded: Redis's decoder throws for a lone surrogate.
 */
import { waitMsMax } from '../protocol.js'
import { dialAgainMs } from '../rooms/attendance.js'
import { leaveWithinMs, removalsMax, type StoredRemoval } from '../rooms/removals.js'
import { bringMs, earlierLifeWaitsMs, restartFactor } from '../rooms/rooms.js'

/** A text of a client, as JSON. */
export type Encoded = string

/** A member as Redis has it. */
export interface Seat {
  /** The id of its process, a space, and a number. */
  readonly id: string
  readonly process: string
  readonly peerId: Encoded
  /** A `SignalingPeer`. */
  readonly peer: Encoded
  /** As text, since Redis's encoder keeps only 14 digits of a number. */
  readonly incarnation: string | undefined
  /** Set for a keeper that the server is to remember. Its address has no space. */
  readonly keeper: { readonly browserId: Encoded; readonly address: string } | undefined
}

export type ScriptCall =
  /** Returns the `serverId`. The given one is taken if a new life begins. `previous`: this process's id before. */
  | { call: 'open'; runId: string; serverId: string; previous: string | undefined }
  /** Returns a `Renewal`. */
  | { call: 'renew' }
  | { call: 'close' }
  | {
      call: 'enter'
      room: Encoded
      seat: Seat
      fromOtherLife: boolean
      user: string | undefined
      lifts: number | undefined
    }
  | { call: 'remove'; room: Encoded; user: string }
  /** Returns the JSON of a list of `StoredRemoval`, or null for an empty one. */
  | { call: 'removals'; room: Encoded }
  | { call: 'register'; room: Encoded; id: string; roomId: Encoded; existing: boolean }
  | { call: 'leave'; room: Encoded; id: string; isGoodbye: boolean }
  /** Makes the room unsure for so many ms. */
  | { call: 'await'; room: Encoded; ms: number }
  /** Returns a `Freeing`. */
  | { call: 'free'; room: Encoded; browserId: Encoded | undefined }
  /** Forgets the room's id if its time is over. */
  | { call: 'look'; room: Encoded }

/** Each is 1 or 0: whether more has expired than one call removes, and whether Redis is above its `maxmemory`. */
export type Renewal = readonly [hasMore: number, isFull: number]

/** `forgetInMs`: when the room's id is to be forgotten. Absent while the room has a holder, or no id. */
export type RoomEvent = { room: Encoded; forgetInMs?: number } & (
  | {
      type: 'entered'
      seat: Seat
      seats?: Seat[]
      roomId?: Encoded
      isKept?: boolean
      unsureMs?: number
      removals?: StoredRemoval[]
    }
  | { type: 'removed'; user: string }
  | { type: 'refused'; id: string; reason: 'replaced' | 'room-full' | 'server-full' | 'out-of-memory' | 'removed' }
  | { type: 'registered'; id: string; roomId: Encoded; isNew: boolean }
  | { type: 'wait'; id: string; ms: number }
  | { type: 'kept'; id: string }
  | { type: 'left'; seat: Seat }
  | { type: 'forgotten' }
  | { type: 'looked' }
)

/** The script's keys, after the prefix, in the order of `KEYS`. */
export const keyNames = [
  'life',
  'rooms',
  'vacant',
  'processes',
  'ended',
  'seats',
  'kept',
  'keptOrder',
  'keptCounts',
  'removals',
  'broken',
  'unsure',
] as const
/** What the script publishes to a process that has renewed its members. */
export const renewedNote = 'renewed'
/** The start of the error for a process whose members have expired, or were flushed. */
export const expiredReply = 'EXPIRED'
/** The most members, and rooms, that one call removes: a few ms of Redis's time. */
const batchMax = 200

/**
 * `ARGV`: the call, the settings (both JSON), the id of the calling process, and in tests the time.
 *
 * It has no `#!lua` line. With that line a Redis above its `maxmemory` refuses the whole script, and with the flag
 * `allow-oom` the script would not learn of the limit.
 */
export const script = `
local life = KEYS[1]      -- hash: runId, serverId, startedAt, isRestart, keptNumber, blankUntil
local rooms = KEYS[2]     -- hash: name -> JSON of { seats, roomId, forgetAt, settledAt }
local vacant = KEYS[3]    -- sorted set: rooms with an id and without members, by forgetAt
local processes = KEYS[4] -- sorted set: living processes, by the time at which they expire
local ended = KEYS[5]     -- sorted set: processes whose seats are still to be removed, by the time of their end
local seats = KEYS[6]     -- sorted set, by text: "SEAT_ID ROOM"
local kept = KEYS[7]      -- hash: name -> JSON of { browserId, address, place }
local keptOrder = KEYS[8] -- sorted set, by text: the places "ADDRESS NUMBER ROOM", with numbers that rise
local keptCounts = KEYS[9] -- sorted set: addresses, by the number of their kept names
local removals = KEYS[10] -- hash: name -> JSON of a list of { user, endsAt }, the oldest first
local broken = KEYS[11]   -- sorted set: rooms in which a connection has broken lately, by that time
local unsure = KEYS[12]   -- sorted set: rooms by the time until which pages may dial again; 0 if founded while blank
local request, settings, caller = cjson.decode(ARGV[1]), cjson.decode(ARGV[2]), ARGV[3]
local clock = redis.call('TIME')
local now = tonumber(ARGV[4]) or clock[1] * 1000 + math.floor(clock[2] / 1000)

-- Neither write changes anything. Above its maxmemory Redis refuses the first, since a ZADD may take memory. It always
-- takes the second, and after one write it lets a script run to its end.
local isFull = type(redis.pcall('ZADD', processes, 'XX', 0, '')) == 'table'
redis.call('ZREM', processes, '')

local function publish(process, room, event)
  event.room = room.name
  event.forgetInMs = room.forgetAt and room.forgetAt - now
  return redis.call('PUBLISH', settings.channel .. process, cjson.encode(event))
end

-- Publishes once to each process that has a member in the room, except to the process 'skipped'.
-- Returns whether one of them no longer listens.
local function broadcast(room, event, skipped)
  local told = { [skipped or ''] = true }
  local isUnheard = false
  for _, seat in ipairs(room.seats) do
    if not told[seat.process] and publish(seat.process, room, event) == 0 then isUnheard = true end
    told[seat.process] = true
  end
  return isUnheard
end

-- Stands for a room in 'broken' and 'unsure', where long names would keep a full Redis full.
local function tagOf(name)
  return string.sub(redis.sha1hex(name), 1, 16)
end

-- The room's list of peers may lack pages until they have dialed again (X2).
local function awaitPages(tag)
  redis.call('ZADD', unsure, now + ${dialAgainMs}, tag)
end

-- When a process begins or ends, the connections that broke lately may have been its own or its predecessor's.
local function awaitBroken()
  for _, tag in ipairs(redis.call('ZRANGE', broken, 0, -1)) do awaitPages(tag) end
end

-- A new or restarted Redis is blank until this time: it may not know the rooms that are in use.
local function blankUntil()
  return tonumber(redis.call('HGET', life, 'blankUntil') or 0)
end

local function expire(key, from, to)
  for _, name in ipairs(redis.call('ZRANGE', key, from, to, 'BYSCORE')) do redis.call('ZREM', key, name) end
end

local function save(room)
  if #room.seats == 0 and room.roomId then redis.call('ZADD', vacant, room.forgetAt, room.name)
  else redis.call('ZREM', vacant, room.name) end
  if #room.seats == 0 and not room.roomId then redis.call('HDEL', rooms, room.name)
  else redis.call('HSET', rooms, room.name, cjson.encode(room)) end
end

-- The room, which is empty if it did not exist. Forgets its id if the time is over.
local function load(name)
  local text = redis.call('HGET', rooms, name)
  local room = text and cjson.decode(text) or { name = name, seats = {} }
  if room.forgetAt and now >= room.forgetAt then
    room.roomId, room.forgetAt = nil, nil
    save(room)
    broadcast(room, { type = 'forgotten' })
  end
  return room
end

local function isKept(name)
  return redis.call('HEXISTS', kept, name) == 1
end

local function idleMsOf(name)
  return isKept(name) and math.min(settings.roomIdleMs, settings.roomLeftMs) or settings.roomIdleMs
end

local function deleteKept(name)
  local text = redis.call('HGET', kept, name)
  if not text then return end
  local entry = cjson.decode(text)
  redis.call('HDEL', kept, name)
  redis.call('ZREM', keptOrder, entry.place)
  if tonumber(redis.call('ZINCRBY', keptCounts, -1, entry.address)) <= 0 then
    redis.call('ZREM', keptCounts, entry.address)
  end
end

local function addKept(name, keeper)
  deleteKept(name)
  local address = keeper.address
  local place = string.format('%s %016d ', address, redis.call('HINCRBY', life, 'keptNumber', 1)) .. name
  redis.call('HSET', kept, name, cjson.encode({ browserId = keeper.browserId, address = address, place = place }))
  redis.call('ZADD', keptOrder, 0, place)
  local own = tonumber(redis.call('ZINCRBY', keptCounts, 1, address))
  if own <= settings.roomsPerAddress then
    if redis.call('HLEN', kept) <= settings.rooms then return end
    local other, count = unpack(redis.call('ZRANGE', keptCounts, 0, 0, 'REV', 'WITHSCORES'))
    if tonumber(count) > own then address = other end
  end
  local oldest = redis.call('ZRANGE', keptOrder, '[' .. address .. ' ', '(' .. address .. '!', 'BYLEX', 'LIMIT', 0, 1)[1]
  if oldest then deleteKept(string.match(oldest, '^%S+ %S+ (.*)$')) end
end

-- The room's removals without that of this user, and that one.
local function splitRemovals(name, user)
  local list = cjson.decode(redis.call('HGET', removals, name) or '[]')
  for index, removal in ipairs(list) do
    if removal.user == user then return list, table.remove(list, index) end
  end
  return list
end

-- Nil for none, since Redis's encoder writes an empty list as an object.
local function removalsOf(name)
  local list = splitRemovals(name)
  for _, removal in ipairs(list) do removal.ms = math.max(0, math.ceil(removal.endsAt - now)) end
  return list[1] and list
end

local function admit(name, user, lifts)
  local others, own = splitRemovals(name, user)
  if not own then return true end
  if own.endsAt ~= lifts then return false end
  if others[1] then redis.call('HSET', removals, name, cjson.encode(others)) else redis.call('HDEL', removals, name) end
  return true
end

local function find(room, field, value)
  for index, seat in ipairs(room.seats) do
    if seat[field] == value then return seat, index end
  end
end

local function release(room, seat, forgetAt)
  local wasHolder = seat.holds
  seat.holds = nil
  if wasHolder and not find(room, 'holds', true) then room.forgetAt = forgetAt end
  redis.call('ZREM', seats, seat.id .. ' ' .. room.name)
end

local function leave(name, id, forgetAt)
  local room = load(name)
  local seat, index = find(room, 'id', id)
  if not seat then return end
  table.remove(room.seats, index)
  release(room, seat, forgetAt)
  save(room)
  broadcast(room, { type = 'left', seat = seat })
  return true
end

local function drop(name)
  redis.call('HDEL', rooms, name)
  redis.call('ZREM', vacant, name)
end

local function makeSpace()
  if redis.call('HLEN', rooms) < settings.rooms then return true end
  local name = redis.call('ZRANGE', vacant, 0, 0)[1]
  if name then drop(name) end
  return name ~= nil
end

local function keepsOut(room, present, seat)
  if not (seat.incarnation and present.incarnation) then return false end
  if tonumber(seat.incarnation) >= tonumber(present.incarnation) then return false end
  present.contestedAt = present.contestedAt or now
  save(room)
  return now - present.contestedAt < ${earlierLifeWaitsMs}
end

-- A process ends no later than its expiry. So the ids in an old snapshot of Redis are forgotten at once.
local function finish(process)
  local expiresAt = redis.call('ZSCORE', processes, process)
  if not expiresAt then return end
  redis.call('ZREM', processes, process)
  redis.call('ZADD', ended, math.min(now, tonumber(expiresAt)), process)
end

local function finishUpTo(time)
  for _, process in ipairs(redis.call('ZRANGE', processes, '-inf', time, 'BYSCORE')) do finish(process) end
end

local calls = {}

function calls.open()
  if request.previous then finish(request.previous) end
  finishUpTo(now)
  awaitBroken()
  if redis.call('HGET', life, 'runId') ~= request.runId and settings.settleMs > 0 then
    redis.call('HSET', life, 'blankUntil', now + ${dialAgainMs})
    expire(unsure, 0, '+inf')
  end
  -- Without a living process no member was connected, so ids may have been forgotten although their rooms go on (N1).
  if redis.call('HGET', life, 'runId') ~= request.runId or redis.call('ZCARD', processes) == 0 then
    finishUpTo('+inf')
    redis.call('HSET', life, 'runId', request.runId, 'serverId', request.serverId, 'startedAt', now, 'isRestart', 0)
    redis.call('PUBLISH', settings.livesChannel, '')
  end
  redis.call('ZADD', processes, now + settings.expiryMs, caller)
  return redis.call('HGET', life, 'serverId')
end

function calls.renew()
  redis.call('ZADD', processes, now + settings.expiryMs, caller)
  redis.call('PUBLISH', settings.channel .. caller, '${renewedNote}')
  finishUpTo(now)
  expire(broken, 0, now - ${dialAgainMs})
  if now >= blankUntil() then expire(unsure, 0, now) end
  local process, endedAt = unpack(redis.call('ZRANGE', ended, 0, 0, 'WITHSCORES'))
  if process then
    local entries = redis.call('ZRANGE', seats, '[' .. process .. ' ', '(' .. process .. '!', 'BYLEX', 'LIMIT', 0, ${batchMax})
    for _, entry in ipairs(entries) do
      local id, name = string.match(entry, '^(%S+ %S+) (.*)$')
      leave(name, id, endedAt + idleMsOf(name))
      redis.call('ZADD', broken, now, tagOf(name))
      awaitPages(tagOf(name))
      redis.call('ZREM', seats, entry)
    end
    if #entries < ${batchMax} then redis.call('ZREM', ended, process) end
    return { 1, isFull and 1 or 0 }
  end
  local names = redis.call('ZRANGE', vacant, '-inf', now, 'BYSCORE', 'LIMIT', 0, ${batchMax})
  for _, name in ipairs(names) do drop(name) end
  return { #names == ${batchMax} and 1 or 0, isFull and 1 or 0 }
end

function calls.close()
  finish(caller)
  awaitBroken()
end

function calls.enter()
  local room, seat = load(request.room), request.seat
  local replaced, index = find(room, 'peerId', seat.peerId)
  local reason
  if request.user and not admit(room.name, request.user, request.lifts) then reason = 'removed'
  elseif replaced then reason = keepsOut(room, replaced, seat) and 'replaced'
  elseif #room.seats >= settings.peersPerRoom then reason = 'room-full'
  elseif #room.seats == 0 and not room.roomId then
    reason = isFull and 'out-of-memory' or not makeSpace() and 'server-full'
  end
  if reason then return publish(caller, room, { type = 'refused', id = seat.id, reason = reason }) end
  if request.fromOtherLife then
    redis.call('HSET', life, 'isRestart', 1)
    room.settledAt = now + math.min(${bringMs}, settings.settleMs)
  end
  if replaced then release(room, replaced, now + idleMsOf(room.name)) end
  -- Before the replaced seat is overwritten, so that its process is told.
  if broadcast(room, { type = 'entered', seat = seat }, caller) then awaitPages(tagOf(room.name)) end
  room.seats[index or #room.seats + 1] = seat
  redis.call('ZADD', seats, 0, seat.id .. ' ' .. room.name)
  save(room)
  local event = { type = 'entered', seat = seat, seats = room.seats, roomId = room.roomId, isKept = isKept(room.name) }
  local sureAt = tonumber(redis.call('ZSCORE', unsure, tagOf(room.name)) or blankUntil())
  -- After an outage (X2), this page shows that the others can dial again, also those of another process.
  if sureAt > now + ${dialAgainMs} then awaitPages(tagOf(room.name)) end
  event.unsureMs = math.max(0, math.min(${dialAgainMs}, math.ceil(sureAt - now)))
  event.removals = request.user and removalsOf(room.name)
  publish(caller, room, event)
end

function calls.register()
  local room = load(request.room)
  local seat = find(room, 'id', request.id)
  if not seat then return end
  local isNew = not room.roomId
  if request.existing and seat.keeper then addKept(room.name, seat.keeper) end
  if isNew and not request.existing then
    if isKept(room.name) then return publish(caller, room, { type = 'kept', id = seat.id }) end
    local startedAt, isRestart = unpack(redis.call('HMGET', life, 'startedAt', 'isRestart'))
    local settledAt = startedAt + settings.settleMs * (isRestart == '1' and ${restartFactor} or 1)
    local ms = math.min(${waitMsMax}, math.ceil(math.max(settledAt, room.settledAt or 0) - now))
    if ms > 0 then return publish(caller, room, { type = 'wait', id = seat.id, ms = ms }) end
    if now < blankUntil() then redis.call('ZADD', unsure, 'NX', 0, tagOf(room.name)) end
  end
  room.roomId = room.roomId or request.roomId
  if room.roomId == request.roomId then
    seat.holds, room.forgetAt = true, nil
    save(room)
  end
  local event = { type = 'registered', id = seat.id, roomId = room.roomId, isNew = isNew }
  if isNew then broadcast(room, event) else publish(caller, room, event) end
end

function calls.leave()
  local forgetAt = now + (request.isGoodbye and settings.roomLeftMs or idleMsOf(request.room))
  if leave(request.room, request.id, forgetAt) and not request.isGoodbye then
    redis.call('ZADD', broken, now, tagOf(request.room))
  end
end

function calls.await()
  redis.call('ZADD', unsure, now + request.ms, tagOf(request.room))
end

function calls.free()
  local text = redis.call('HGET', kept, request.room)
  local keeper = text and cjson.decode(text).browserId
  if not keeper or keeper ~= (request.browserId or keeper) then return 'unknown' end
  for _, seat in ipairs(load(request.room).seats) do
    if seat.holds and seat.keeper then return 'online' end
  end
  deleteKept(request.room)
  return 'freed'
end

function calls.remove()
  local room, list = load(request.room), splitRemovals(request.room, request.user)
  table.insert(list, { user = request.user, endsAt = now + ${leaveWithinMs} })
  if #list > ${removalsMax} then table.remove(list, 1) end
  redis.call('HSET', removals, room.name, cjson.encode(list))
  -- Also to processes without a member in the room, since the user may be at its guests' address there.
  for _, process in ipairs(redis.call('ZRANGE', processes, 0, -1)) do
    publish(process, room, { type = 'removed', user = request.user })
  end
end

function calls.removals()
  local list = removalsOf(request.room)
  return list and cjson.encode(list)
end

function calls.look()
  publish(caller, load(request.room), { type = 'looked' })
end

if request.call ~= 'open' then
  local expiresAt = tonumber(redis.call('ZSCORE', processes, caller) or 0)
  if expiresAt <= now or redis.call('EXISTS', life) == 0 then return redis.error_reply('${expiredReply} process') end
end
return calls[request.call]()
`
