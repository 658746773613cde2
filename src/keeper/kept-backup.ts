/** A keeper's answers to `room.export()` and `room.import()`. An export reads the disk, so it needs no `yjs`. */
import { LimitExceededError } from '../client/errors.js'
import type { KeeperAnswer, KeeperRequest, Refusal } from '../shared/documents.js'
import type { Clock } from '../shared/instant.js'
import type { DocumentStorage } from '../storage/documents.js'
import { nameMax } from '../yjs/message.js'
import { faultOf } from './kept-document.js'
import { type KeptGaps, noticeOf } from './kept-gaps.js'

export interface BackupContext {
  readonly storage: DocumentStorage
  readonly gaps: KeptGaps
  readonly clock: Clock
  log(text: string): void
  /** As `PeerChannel.send`, to the page that has asked. */
  send(answer: KeeperAnswer, settled: (isDelivered: boolean) => void): void
  /** Resolves when the writes of that document so far have ended. */
  stored(name: string): Promise<unknown>
  merge(name: string, updates: readonly Uint8Array[]): Promise<Refusal | null>
}

/** The pause while the keeper has too much under way, ms. A fast line sends megabytes meanwhile. */
const retryAfter = 250

/** Null for a value that no page sends. The document of an import comes from a file, and is checked by `answerBackup`. */
export function checkRequest(value: unknown): KeeperRequest | null {
  const { type, name, answerTo, stateVector, hash, question = 0 } = (value ?? {}) as Record<string, unknown>
  const isBackup = typeof answerTo === 'string' && (type === 'export' || type === 'import')
  const areBytes = [stateVector, hash].every((bytes) => bytes === undefined || bytes instanceof Uint8Array)
  const isOpen = type === 'open' && isName(name) && areBytes && typeof question === 'number'
  return isBackup || isOpen ? (value as KeeperRequest) : null
}

/** Never rejects. */
export async function answerBackup(
  request: Exclude<KeeperRequest, { type: 'open' }>,
  context: BackupContext,
): Promise<void> {
  const refusal = request.type === 'export' ? await sendAll(context) : await merge(request.document, context)
  await send(refusal ? { refusal } : {}, context)
}

function isName(name: unknown): name is string {
  return typeof name === 'string' && name.length <= nameMax
}

async function merge(document: unknown, context: BackupContext): Promise<Refusal | null> {
  const { name, updates } = (document ?? {}) as Record<string, unknown>
  if (isName(name) && Array.isArray(updates) && updates.every((update) => update instanceof Uint8Array))
    return context.merge(name, updates)
  return { code: 'invalid-export', message: 'the export has a Yjs document with a wrong name or content' }
}

/** Sends one document at a time, so that only one is in memory. */
async function sendAll(context: BackupContext): Promise<Refusal | null> {
  const { storage } = context
  let name: string | null = ''
  try {
    for (name of storage.names()) {
      if (name !== null) await context.stored(name)
      const stored = name === null ? null : storage.read(name)
      if (name === null || !stored || stored.isDamaged) {
        const which = name === null ? 'a Yjs document' : `the Yjs document ${JSON.stringify(name)}`
        return {
          code: 'storage',
          reason: 'failed',
          message: `the keeper's copy of ${which} is damaged: open it in a page that has it`,
        }
      }
      const gap = context.gaps.get(name)
      const warning = gap && { warning: `was exported, but ${noticeOf(name, gap).message}` }
      if (!(await send({ document: { name, updates: stored.updates }, ...warning }, context))) break
    }
    return null
  } catch (error) {
    return faultOf(name ?? '', error, context.log)
  }
}

function send(answer: KeeperAnswer, context: BackupContext): Promise<boolean> {
  return sendPatiently((settled) => context.send(answer, settled), context.clock)
}

/**
 * Calls `send` again while the keeper has too much under way. Resolves with true if the message was delivered. Rejects
 * with `LimitExceededError` if it is too large.
 */
export async function sendPatiently(
  send: (settled: (isDelivered: boolean) => void) => void,
  clock: Clock,
): Promise<boolean> {
  for (;;) {
    try {
      return await new Promise<boolean>(send)
    } catch (error) {
      if (!(error instanceof LimitExceededError) || error.limit === 'messageBytes') throw error
      await new Promise<void>((resolve) => clock.after(retryAfter, resolve))
    }
  }
}
