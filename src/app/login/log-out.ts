/** `forgetRoom` for a room with a login: takes the account, its drafts and its room off this browser. */
import { abortsAfter, unlessAborted } from '../../client/aborted.js'
import { ComityError } from '../../client/errors.js'
import { UnsentWorkError } from '../../client/unsent-work-error.js'
import { hasUnsentWork, observeSaving } from '../../mailbox/index.js'
import type { AnyRoom } from '../any-room.js'
import { deleteDrafts, hasDrafts, prefixOfAccount } from '../drafts.js'
import type { Removal } from '../list/how-to-remove.js'
import { forgetAll } from '../list/removal.js'
import type { Opening } from '../options.js'
import type { PageLogin } from './page-login.js'
import { isSamePerson, readRow, writeRow } from './row.js'

/** How long a logout waits for work that is being saved, and for the server, ms. After that the person decides. */
const savedWithin = 3_000
/** How often the deletion is tried while other tabs let go of the room. Each try waits a second for them. */
const triesMax = 5

/** What speaks against a logout now. */
export interface Risks {
  readonly losesWork: boolean
  /** The server does not answer, so the app will probably fail to end her session. */
  readonly isCutOff: boolean
}

export interface Leaving {
  /** Undefined if the page has not opened it. */
  readonly room: AnyRoom | undefined
  readonly opening: Opening
  /** Resolves with true if the person logs out all the same. Undefined without a bar. */
  readonly ask: ((risks: Risks) => Promise<boolean>) | undefined
  /** Ends the page's visit. */
  leave(): Promise<void>
}

/** Rejects with `UnsentWorkError` before it has changed anything, and else as `forget` does. */
export async function logOut(login: PageLogin, how: Removal, { room, opening, ask, leave }: Leaving): Promise<void> {
  const { name } = login
  const account = await login.lastAccount()
  if (!account) return leave()
  const prefix = prefixOfAccount(name, account)
  const row = readRow(name)
  const isLast = !row || isSamePerson(row, account)
  // A colleague who has logged in since has the same room.
  const ownsRoom = isLast || row.secret !== account.secret
  const wouldLose = async (): Promise<boolean> =>
    hasDrafts(prefix) || (ownsRoom && (await isUnsent(name, account.secret, room)))
  if ('ifSaved' in how) {
    const [losesWork, isCutOff] = await Promise.all([wouldLose(), Boolean(ask) && isSilent(login)])
    if ((losesWork || isCutOff) && !(await ask?.({ losesWork, isCutOff })))
      throw new UnsentWorkError(
        losesWork ? "save or discard the unsaved changes, and wait for 'saved'" : 'wait for a connection',
      )
  }
  const left = leave()
  login.forgotten()
  if (isLast) writeRow(name, null)
  void deleteDrafts(prefix)
  await left
  if (ownsRoom) await forgetWhenFree(name, account.secret, opening)
  // Another tab may have stored a letter before it heard of the logout.
  await deleteDrafts(prefix)
}

function isSilent(login: PageLogin): Promise<boolean> {
  return unlessAborted(login.check(), abortsAfter(savedWithin)).then(Boolean, () => true)
}

async function isUnsent(name: string, secret: string, room: AnyRoom | undefined): Promise<boolean> {
  if (room && !room.error && room.status !== 'left') {
    const waiting = new AbortController()
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, savedWithin)
      waiting.signal.addEventListener('abort', () => clearTimeout(timer))
      observeSaving(room).subscribe(({ state, error }) => (state === 'saved' || error) && resolve(), waiting)
    })
    waiting.abort()
  }
  // A browser that cannot tell leaves that to the person.
  return hasUnsentWork(name, { secret }).catch(() => true)
}

async function forgetWhenFree(name: string, secret: string, opening: Opening): Promise<void> {
  for (let tries = 1; ; tries++) {
    try {
      return await forgetAll(name, secret, { acceptDataLoss: true }, opening)
    } catch (error) {
      if (tries === triesMax || !(error instanceof ComityError && error.code === 'conflict')) throw error
    }
  }
}
