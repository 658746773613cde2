/** The room that the app gets in a tab that looks at a version. It is in memory, and has no server and no other member. */
import { whenAborted } from '../../client/aborted.js'
import { peerOf } from '../../client/entry-peer.js'
import type { JoinOptions } from '../../client/options.js'
import type { Command } from '../../machine/command.js'
import { peoplePrefix } from '../../shared/people.js'
import { newSecret } from '../../shared/secret.js'
import type { AnyRoom } from '../any-room.js'
import type { noteOpened, Opened, openedOf } from '../facts.js'
import type { Opening } from '../options.js'
import type { Page } from '../page.js'
import type { Context } from './context.js'

/** What a visit hands over. The two functions have state, so this chunk's own copies of them would not do. */
export interface OfVisit {
  /** The key of the tab's mark in `sessionStorage`. */
  readonly key: string
  readonly page: Page
  /** Aborts when the visit ends. */
  readonly signal: AbortSignal
  readonly noteOpened: typeof noteOpened
  readonly openedOf: typeof openedOf
}

/** These replace the app's options. Each undefined one has to be named, so that it hides the app's value. */
const alone = {
  signaling: undefined,
  mailbox: undefined,
  token: undefined,
  admission: 'any',
  storage: 'memory',
  role: 'voter',
  create: true,
  partition: 'pause',
  continueAfter: undefined,
  warnOfUnsaved: false,
}

/** Fills a new room with the version's `bytes`, and stays in it until the visit ends. Resolves with its options of `join`. */
export async function joinCopy(
  { room, words }: Context,
  opening: Opening,
  bytes: Uint8Array,
  { page, signal, ...visit }: OfVisit,
): Promise<JoinOptions<never>> {
  const options = { ...alone, secret: await newSecret(room.name), user: room.user } as unknown as JoinOptions<never>
  const copy = await page.join<unknown, unknown>(room.name, { ...opening.join, ...options, until: 'ready', signal })
  try {
    signal.throwIfAborted()
    whenAborted(signal, () => void copy.leave())
    // The app opens its queues in the copy, and a restore from this tab has to leave their tasks.
    Object.assign(peerOf(copy).connection, { original: room, queues: peerOf(room).connection.queues })
    letRest(copy)
    const opened = visit.openedOf(room) as Opened
    // An app's own status line must not call this work stored, and `nameRoom` must not give the real room an old title.
    const ownWords = { ...opened.words, saving: words.notKept, stored: words.notKept }
    visit.noteOpened(copy, { ...opened, words: ownWords, linkedSecret: undefined, isOwn: true })
    await copy.import(bytes)
    await copyNames(room, copy)
    return options
  } catch (error) {
    void copy.leave()
    throw error
  }
}

/**
 * The version's tasks may be done by now, and the real room has its leader. Their effects would be real, so `take` and
 * `stand` wait, and with them `work` and `lead`. The console says that, once for each queue and election.
 */
function letRest(copy: AnyRoom): void {
  const peer = peerOf(copy)
  const told = new Set<string>()
  peer.connection.withholds = (notice) => {
    const rest = notice.type === 'request' && restOf(notice.command)
    if (!rest) return false
    if (!told.has(rest)) peer.warn(`is an earlier version in this tab, so ${rest}.`)
    told.add(rest)
    return true
  }
}

function restOf(command: Command): string | undefined {
  if (command.type === 'queue.take') return `the queue ${JSON.stringify(command.prefix)} hands out no task`
  if (command.type === 'election.stand') return `the election ${JSON.stringify(command.name)} gets no leader`
  return undefined
}

/** A version has no names. */
async function copyNames(from: AnyRoom, to: AnyRoom): Promise<void> {
  const namesIn = (room: AnyRoom) => room.variables<unknown>(peoplePrefix, { until: 'local' })
  const [names, copied] = [namesIn(from), namesIn(to)]
  await names.loaded
  await Promise.all([...names.current].map(([user, name]) => typeof name === 'string' && copied.get(user).set(name)))
}
