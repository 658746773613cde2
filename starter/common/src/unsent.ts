import { forget, join, type Room, UnsentWorkError } from 'comity'
import { hasUnsentWork, observeSaving } from 'comity/mailbox'
import { hasServer, name, optionsOf } from './room.ts'
import { findRoom, type KnownRoom, unlist } from './rooms.ts'
import { describeError, type Question } from './status.ts'

/** The most rooms that are open only to send their work. Each has a worker, so 200 at once would stall the device. */
const openAtOnce = 3
/** A room makes way for waiting ones after this long, ms. Each further turn is twice as long, so a slow upload ends. */
const firstTurn = 15_000

/** `mark` hears the warning for the room's row, which is empty once the server has all work. */
type Task = { known: KnownRoom; mark: (warning: string) => void; turn: number }

/** The rooms with unsent work by their secrets, in the order of their turns. */
const tasks = new Map<string, Task>()
/** Those of them that are open. */
const senders = new Map<string, { end: AbortController; left: Promise<void> }>()

/** Opens a room with unsent work when it is its turn, until the server has that work. */
export async function sendWork(known: KnownRoom, mark: Task['mark']): Promise<void> {
  const { secret } = known
  if (!hasServer || !(await hasUnsentWork(name, { secret }))) return void tasks.delete(secret)
  mark('Not sent yet')
  tasks.set(secret, { known, mark, turn: firstTurn })
  openNext()
}

function openNext(): void {
  for (const [secret, task] of tasks) {
    // Another tab may have removed the room meanwhile.
    if (!findRoom(secret)) tasks.delete(secret)
    else if (senders.size < openAtOnce && !senders.has(secret)) {
      const end = new AbortController()
      const left = takeTurn(task, end).catch((error: unknown) => {
        console.warn(error)
        tasks.delete(secret)
      })
      senders.set(secret, { end, left })
      void left.then(() => senders.delete(secret)).then(openNext)
    }
  }
}

async function takeTurn({ known: { secret, isOwn }, turn }: Task, end: AbortController): Promise<void> {
  const room = await join(name, optionsOf(secret, isOwn))
  // Offline, the next room would fare no better.
  const timer = window.setInterval(() => navigator.onLine && tasks.size > senders.size && end.abort(), turn)
  const warning = await outcomeOf(room, end.signal)
  window.clearInterval(timer)
  await room.leave()
  const task = tasks.get(secret)
  tasks.delete(secret)
  if (warning !== null) task?.mark(warning)
  else if (task) tasks.set(secret, { ...task, turn: 2 * turn })
}

/** Resolves with the row's warning once nothing is left to send, or with null if `signal` aborts first. */
function outcomeOf(room: Room, signal: AbortSignal): Promise<string | null> {
  return new Promise((resolve) => {
    const saving = observeSaving(room)
    function look(): void {
      const { state, error } = saving.current
      // Comity decides on a pending write by itself, but only while the room is open.
      const isPending = room.unmerged.current.some(({ reason }) => reason === 'pending')
      if (state === 'saved') resolve('')
      else if (state === 'local' && error?.code === 'conflict' && !isPending) resolve('Open this room to finish saving')
      else if (signal.aborted) resolve(null)
    }
    room.unmerged.subscribe(look)
    saving.subscribe(look)
    signal.addEventListener('abort', look)
  })
}

async function stopSending(secret: string): Promise<void> {
  const sender = senders.get(secret)
  tasks.delete(secret)
  sender?.end.abort()
  await sender?.left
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
  if (tasks.has(secret)) return ask(question)
  await remove({ ifSaved: true }).catch((error: unknown) =>
    ask(error instanceof UnsentWorkError ? question : { text: describeError(error), choices: { Close: () => ask() } }),
  )
}
