/** Makes an app's own storage behave as a server's does: each call ends in time, and rejects only with `MailboxError`. */
import type { Clock } from '../../shared/instant.js'
import type { ListingStorage } from '../../shared/mailbox.js'
import { MailboxError } from '../error.js'

/** A call fails after this long, ms: as long as a request to a server may stall. */
const answerWithin = 15_000
/** A `put` gets one more ms for so many bytes: the speed of a bad mobile line. */
const slowBytesPerMs = 10

/** `isServer`: the storage stands in for a server. Otherwise the result of its `put` has no meaning. */
export function guarded(storage: ListingStorage, clock: Clock, isServer = false): ListingStorage {
  /** By id, a download that has taken too long. It shows no progress, so it may still arrive during the next try. */
  const slow = new Map<string, Promise<Uint8Array | undefined>>()

  function within<T>(ms: number, name: string, call: () => Promise<T>, isValid: (value: T) => boolean): Promise<T> {
    return new Promise((resolve, reject) => {
      const fail = (text: string, cause?: unknown): void =>
        reject(
          cause instanceof MailboxError
            ? cause
            : new MailboxError('unreachable', `the storage's ${name} ${text}`, { cause }),
        )
      const timer = clock.after(ms, () => fail(`has not answered within ${Math.round(ms / 1_000)} s`))
      new Promise<T>((settle) => settle(call()))
        .then(
          (value) => (isValid(value) ? resolve(value) : fail('has resolved with a value of the wrong type')),
          (cause) => fail(`has failed: ${String(cause)}`, cause),
        )
        .finally(() => timer.cancel())
    })
  }

  function download(box: string, id: string): Promise<Uint8Array | undefined> {
    const [earlier, next] = [slow.get(id), Promise.resolve(storage.get(box, id))]
    const first = (earlier ? Promise.race([earlier, next]) : next).finally(() => slow.delete(id))
    slow.set(id, first)
    return first
  }

  const areIds = (ids: unknown): boolean => Array.isArray(ids) && ids.every((id) => typeof id === 'string')
  const isCopy = (bytes: unknown): boolean => !bytes || ArrayBuffer.isView(bytes)
  const listBeyond = isServer && storage.listBeyond
  return {
    ...(listBeyond && { listBeyond: (box, has) => within(answerWithin, 'list', () => listBeyond(box, has), Boolean) }),
    list: (box) => within(answerWithin, 'list', () => storage.list(box), areIds),
    get: (box, id) => within(answerWithin, 'get', () => download(box, id), isCopy),
    put: (box, id, bytes, replaces) =>
      within(
        answerWithin + bytes.length / slowBytesPerMs,
        'put',
        () => storage.put(box, id, bytes, replaces),
        () => true,
      ).then((result) => (isServer ? result : undefined)),
  }
}
