// For tests: the real signaling service with its default limits, on a fake clock. All pages are behind one router.
import { EventEmitter } from 'node:events'
import type { WebSocket } from 'ws'
import type { WebSocketLike } from '../signaling/client/platform.js'
import { MemoryBackend } from '../signaling/rooms/memory-backend.js'
import { defaultSignalingLimits as limits } from '../signaling/server/limits.js'
import { SignalingService } from '../signaling/server/service.js'

export class HallServer {
  /** Between a page and this server, ms. */
  readonly roundTrip: number
  dials = 0
  readonly #travelling = new Map<number, (() => unknown)[]>()
  #service: SignalingService | undefined

  constructor(roundTrip: number) {
    this.roundTrip = roundTrip
  }

  /** Made on first use, when the clock is fake. */
  get service(): SignalingService {
    this.#service ??= new SignalingService({
      limits,
      backend: new MemoryBackend({ limits, settleMs: 0 }),
      authorize: undefined,
      relays: true,
      ice: () => null,
    })
    return this.#service
  }

  dial(): WebSocketLike {
    const [near, far] = [new EventEmitter(), new EventEmitter()]
    const travel = (arrive: () => unknown): void => this.#travel(arrive)
    let isClosed = false
    const close = (code = 1006, reason = ''): void => {
      if (isClosed) return
      isClosed = true
      travel(() => near.emit('close', { code, reason }))
      // The socket counts for its address until the page has acknowledged the end.
      setTimeout(() => far.emit('close', code), this.roundTrip)
    }
    const socket = Object.assign(far, {
      bufferedAmount: 0,
      send: (frame: string | Uint8Array) =>
        travel(() => near.emit('message', { data: typeof frame === 'string' ? frame : new Uint8Array(frame).buffer })),
      close,
      terminate: close,
      ping: () => far.emit('pong'),
      resume() {},
    }) as unknown as WebSocket
    this.dials += 1
    travel(() => {
      travel(() => near.emit('open'))
      const refusal = this.service.fullFor('router')
      if (refusal) this.service.turnAway(socket, refusal)
      else this.service.accept(socket, { url: '/', headers: {}, address: 'router' })
    })
    return {
      send: (frame) => travel(() => far.emit('message', Buffer.from(frame), typeof frame !== 'string')),
      close: (code) => travel(() => close(code)),
      addEventListener: (type: string, listener: (event: never) => void) => near.on(type, listener as () => void),
    }
  }

  /** All that leaves at one instant shares a timer, since fake timers are slow in their thousands. */
  #travel(arrive: () => unknown): void {
    const now = Date.now()
    const together = this.#travelling.get(now) ?? []
    if (together.push(arrive) > 1) return
    this.#travelling.set(now, together)
    setTimeout(() => {
      this.#travelling.delete(now)
      for (const one of together) one()
    }, this.roundTrip / 2)
  }
}
