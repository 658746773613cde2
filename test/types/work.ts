/** Calls of queues and calendars that compile and calls that must not. Never run. */
import { type Booking, ConflictError, type QueueView, type Room, type Slot, type Value } from '../../src/index.js'

interface Job {
  readonly url: string
}

export async function queues(room: Room, job: Job, anything: Value): Promise<[Job, QueueView]> {
  const queue = room.queue<Job>('jobs/')
  await using task = await queue.take({ lease: 5_000, signal: AbortSignal.timeout(100) })
  await queue.retry(await queue.push(job, { fence: task, ephemeral: true }))
  await room.queue('any/').push(anything)
  // @ts-expect-error a task of another type
  await queue.push({ url: 3 })
  // @ts-expect-error a function cannot be stored
  await room.queue<{ run(): void }>('code/').push({ run() {} })
  // @ts-expect-error the room counts the tries
  task.tries = 0
  return [task.value, queue.observe().current]
}

export async function calendars(room: Room, job: Job, error: unknown): Promise<readonly Slot[]> {
  const calendar = room.calendar<Job>('lab/', { capacity: 2 })
  const booking: Booking<Job> = await calendar.book({ start: 0, end: 1, attributes: job })
  await room.calendar('any/').book({ start: 0, end: 1, attributes: { list: [1] } })
  await calendar.cancel(booking.key)
  // @ts-expect-error a booking may have no attributes
  booking.attributes.url
  // @ts-expect-error times are numbers
  await calendar.book({ start: new Date(), end: new Date() })
  // @ts-expect-error a calendar reads no clock, so a search needs a start
  await calendar.free({ duration: 1 })
  return error instanceof ConflictError ? error.conflicts : calendar.free({ duration: 1, from: 0 })
}

export async function loops(room: Room, job: Job): Promise<void> {
  await room.queue<Job>('jobs/').work(({ value }) => value.url, { onError: (_error, task) => task.value.url })
  await room.election('host').lead(({ signal }) => signal.aborted, { attributes: job })
  await room.election('host').stand({ attributes: job })
  // @ts-expect-error a function cannot be stored
  await room.election('host').stand({ attributes: { run() {} } })
}
