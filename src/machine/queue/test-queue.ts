import type { Command } from '../command.js'
import type { Outcome } from '../outcome.js'
import { AnsweringRoom } from '../test-answers.js'
import { put } from '../test-script.js'

// For tests: a room whose pages work on tasks.

type Taken = Extract<Outcome, { type: 'queue.taken' }>

export class Works<P extends string> extends AnsweringRoom<P> {
  /** The requests that the room has taken from their pages, as `session request reason`. */
  get lost(): string[] {
    return this.events.flatMap((event) =>
      event.type === 'lost' ? [`${event.session} ${event.request} ${event.reason}`] : [],
    )
  }

  /** Asks for a task, and starts it if one is free. */
  take(peer: P, options: Partial<Extract<Command, { type: 'queue.take' }>> = {}): number {
    const request = this.send(peer, { type: 'queue.take', prefix: 'jobs/', lease: 10_000, ...options })
    if (this.task(peer, request)) this.start(peer, request)
    return request
  }

  start(peer: P, request: number, terms: { tries?: number; delay?: number } = {}): number {
    return this.send(peer, { type: 'queue.start', request, prefix: 'jobs/', tries: 5, delay: 1_000, ...terms })
  }

  fail(peer: P, request: number, after: number | null = null): number {
    return this.send(peer, { type: 'queue.fail', request, after })
  }

  /** Sets the keys of these tasks, one entry for each. */
  push(peer: P, ...names: string[]): void {
    for (const name of names) this.send(peer, put(`jobs/${name}`))
  }

  /** The task that the request was granted, without the prefix, and how often it was handed out. */
  task(peer: P, request: number): string | null {
    const told = this.told(peer, request)
    return told?.type === 'queue.taken' ? `${told.key.slice('jobs/'.length)} ${told.tries}` : null
  }

  /** Deletes the task under its fence, as a worker that has finished. */
  done(peer: P, request: number): Outcome | null {
    const { key, token } = this.told(peer, request) as Taken
    return this.told(peer, this.send(peer, { type: 'store.delete', key, fence: { name: key, token } }))
  }

  /** The peer's page crashes, and is loaded again. */
  crash(peer: P): void {
    const { counter = 0 } = this.script.state.peers.get(peer)?.incarnation ?? {}
    this.reload(peer, counter + 1)
  }
}
