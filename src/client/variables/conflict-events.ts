import { guard } from '../guard.js'

type Listener = EventListenerOrEventListenerObject | null | ((event: never) => void)

/**
 * An event target for a state that lasts. Its owner dispatches the state again when a listener is
 * added, and each listener hears each `detail` once.
 */
export abstract class ConflictEvents extends EventTarget {
  #filters: Map<string, WeakMap<object, EventListener>> | undefined
  /** Listeners with `once` count as one, or a loop that awaits the next event would never wait. */
  readonly #heardOnce = new WeakSet<object>()

  constructor() {
    super()
    guard?.listeners(this)
  }

  protected abstract listenerAdded(): void

  override addEventListener(type: string, listener: Listener, options?: boolean | AddEventListenerOptions): void {
    if (!listener) return
    const given = typeof options === 'boolean' ? { capture: options } : { ...options }
    const filters = this.#filtersOf(type)
    const heard = given.once ? this.#heardOnce : new WeakSet<object>()
    const filter = (event: Event) => {
      const detail: object = Object((event as CustomEvent).detail)
      if (heard.has(detail)) return
      heard.add(detail)
      if (given.once) this.removeEventListener(type, listener, given)
      if (typeof listener === 'function') (listener as EventListener).call(this, event)
      else listener.handleEvent(event)
    }
    if (!filters.has(listener)) filters.set(listener, filter)
    super.addEventListener(type, filters.get(listener) ?? filter, { ...given, once: false })
    this.listenerAdded()
  }

  override removeEventListener(type: string, listener: Listener, options?: boolean | EventListenerOptions): void {
    const filter = listener && this.#filtersOf(type).get(listener)
    if (filter) super.removeEventListener(type, filter, options)
  }

  #filtersOf(type: string): WeakMap<object, EventListener> {
    this.#filters ??= new Map()
    const filters = this.#filters.get(type) ?? new WeakMap()
    this.#filters.set(type, filters)
    return filters
  }
}
