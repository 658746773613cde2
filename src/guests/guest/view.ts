/** A guest's view of one shared observable. */
import type { ComityError } from '../../client/errors.js'
import { type Loadable, ObservableValue } from '../../client/observable.js'
import { decodeValue, type Value } from '../../shared/value.js'
import { ShareError } from '../errors.js'
import { type Patch, patched, renewed } from '../patch.js'
import type { Part, PartMessage, PartPort } from './part.js'

export class GuestView extends ObservableValue<Value> implements Loadable<Value>, Part {
  readonly #name: string
  readonly #port: PartPort
  #settle!: { resolve(): void; reject(error: ComityError): void }
  readonly loaded: Promise<void> = new Promise((resolve, reject) => {
    this.#settle = { resolve, reject }
  })

  constructor(name: string, port: PartPort) {
    super(undefined)
    this.hasValue = false
    this.#name = name
    this.#port = port
    // Most pages only subscribe, and never look at this promise.
    this.loaded.catch(() => {})
  }

  get isLoaded(): boolean {
    return this.hasValue
  }

  linked(): void {
    this.#port.send({ type: 'observe', name: this.#name, together: true })
  }

  receive(message: PartMessage): boolean {
    if (message.type === 'fault') {
      this.fail(new ShareError(message.reason, this.#name))
      return true
    }
    let value: Value
    try {
      if (message.type === 'view') value = renewed(this.current, decodeValue(message.value))
      else if (message.type === 'patch') value = patched(this.current, decodeValue(message.patch) as Patch)
      else return true
    } catch {
      return false
    }
    this.#settle.resolve()
    this.set(value)
    return true
  }

  override end(error?: ComityError): void {
    if (error) this.#settle.reject(error)
    super.end()
  }

  protected fail(error: ComityError): void {
    this.#settle.reject(error)
    this.#port.report(error)
  }
}
