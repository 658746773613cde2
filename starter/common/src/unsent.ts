import { forget, join, type Room, UnsentWorkError } from 'comity'
import { hasUnsentWork, observeSaving } from 'comity/mailbox'
import { hasServer, name, optionsOf } from './room.ts'
import { type KnownRoom, unlist } from './rooms.ts'
import { describeError, type Question } from './status.ts'

/** The rooms that are open only to send their work, by their secrets. */
const senders = new Map<string, Promise<Room>>()

async function stopSending(secret: string): Promise<void> {
  const joined = senders.get(secret)
  senders.delete(secret)
  await joined?.then((room) => room.leave(), console.warn)
}

/** Keeps a room with unsent work open until the server has that work. `mark` hears whether the work is still unsent. */
export async function sendWork({ secret, isOwn }: KnownRoom, mark: (isUnsent: boolean) => void): Promise<void> {
  if (!hasServer || !(await hasUnsentWork(name, { secret }))) return
  mark(true)
  const joined = senders.get(secret) ?? join(name, optionsOf(secret, isOwn))
  senders.set(secret, joined)
  observeSaving(await joined).subscribe(({ state }) => {
    if (state === 'saved') void stopSending(secret).then(() => mark(false))
  })
}

/** Deletes this browser's copy of a room, and calls `ask` first if that could lose work. `ask()` ends the question. */
export async function removeRoom(secret: string, ask: (question?: Question) => void, done: () => void): Promise<void> {
  async function remove(how: { ifSaved: true } | { acceptDataLoss: true }): Promise<void> {
    await stopSending(secret)
    await forget(name, { secret, ...how })
    unlist(secret)
    done()
  }
  const text = 'This room may have work that is only on this device. If you remove it, that work is lost.'
  const question = { text, choices: { Keep: () => ask(), 'Remove anyway': () => remove({ acceptDataLoss: true }) } }
  if (senders.has(secret)) return ask(question)
  await remove({ ifSaved: true }).catch((error: unknown) =>
    ask(error instanceof UnsentWorkError ? question : { text: describeError(error), choices: { Close: () => ask() } }),
  )
}
