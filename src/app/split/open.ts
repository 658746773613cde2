/** `openRoom` in a build with `comity/vite`, whose first script lacks the peer, the mailbox and most of the bar. */
import { unlessAborted } from '../../client/aborted.js'
import { errorOf } from '../../client/error-of.js'
import type { Room } from '../../client/room.js'
import { BarFrame } from '../bar/frame.js'
import { usualCalls } from '../facts.js'
import { firstVisitOfAddress } from '../first/visit.js'
import type { OpenRoomOptions } from '../options.js'
import { english } from '../words.js'
import { mayLackMailbox } from './early.js'
import { loadPatiently, loadRest, type Rest, rest } from './load.js'

/** Set by a first visit. Later calls follow its call, since the first one gives a visit its options. */
let loading: Promise<Rest> | undefined
/** Tells that the later chunk has not come, until the next call. */
let failed: BarFrame | undefined

export function openRoom(name: string, options?: OpenRoomOptions<never>): Promise<Room> {
  failed?.remove()
  if (rest) return rest.openRoom(name, options)
  const first = firstVisitOfAddress(name, options, mayLackMailbox())
  if (first) {
    loading ??= first.answered.then(() => loadPatiently((error) => first.sayFailed(error)))
    const loaded = loading
    const call = async (signal?: AbortSignal): Promise<Room> =>
      (await unlessAborted(loaded, signal)).openAfter(first, name, { ...options, signal })
    return first.open(call, options?.signal)
  }
  const loaded =
    loading ?? loadRest(options?.server !== false && !options?.worker).catch((error) => fail(error, options))
  const signal = options?.signal instanceof AbortSignal ? options.signal : undefined
  const call = unlessAborted(loaded, signal).then(({ openRoom }) => ({ opened: openRoom(name, options) }))
  const result = call.then(({ opened }) => opened)
  usualCalls.set(result, call)
  return result
}

/** The call fails as it would without the worker's code. */
function fail({ message }: Error, { bar = true, words: own }: OpenRoomOptions<never> = {}): never {
  const words = { ...english, ...own }
  failed?.remove()
  failed = bar ? new BarFrame(words, bar) : undefined
  failed?.sayTrouble(words.notOpened)
  throw errorOf({ code: 'worker-blocked', message, details: { directive: '' } })
}
