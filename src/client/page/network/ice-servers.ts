/**
 * The STUN and TURN servers of new connections. Credentials of TURN servers expire, so an
 * application can give a function.
 */
import type { Failure } from '../../../shared/failure.js'
import type { Joining } from '../../options.js'

type Given = Joining['iceServers']

/**
 * How long a result of the function is used, ms. Many connections begin together when a page joins,
 * and credentials are valid for longer.
 */
export const keepMs = 60_000
/** Longest wait for a result of the function, ms. */
export const askWithinMs = 5_000

export class IceServers {
  readonly #given: () => Given
  readonly #onFailure: (failure: Failure) => void
  #last: RTCIceServer[] = []
  #lastUntil = Number.NEGATIVE_INFINITY
  #asking: Promise<RTCIceServer[]> | null = null
  /** The last failure that was reported. */
  #trouble = ''

  /** `given` returns the present option. `onFailure` is called once for each cause. */
  constructor(given: () => Given, onFailure: (failure: Failure) => void) {
    this.#given = given
    this.#onFailure = onFailure
  }

  /** Never rejects. If the function fails, returns its last result, or no servers. */
  get(): RTCIceServer[] | Promise<RTCIceServer[]> {
    const given = this.#given()
    if (typeof given !== 'function') return given
    if (performance.now() < this.#lastUntil) return this.#last
    this.#asking ??= this.#ask(given).finally(() => {
      this.#asking = null
    })
    return this.#asking
  }

  async #ask(given: Exclude<Given, RTCIceServer[]>): Promise<RTCIceServer[]> {
    let timer: ReturnType<typeof setTimeout> | undefined
    const late = new Promise<never>((_resolve, reject) => {
      timer = setTimeout(() => reject(new Error(`no answer within ${askWithinMs} ms`)), askWithinMs)
    })
    try {
      this.#last = await Promise.race([given(), late])
      this.#lastUntil = performance.now() + keepMs
      this.#trouble = ''
    } catch (error) {
      this.#tell(error instanceof Error ? error.message : String(error))
    } finally {
      clearTimeout(timer)
    }
    return this.#last
  }

  #tell(trouble: string): void {
    if (trouble === this.#trouble) return
    this.#trouble = trouble
    const message = `the function options.iceServers failed: ${trouble}`
    this.#onFailure({ code: 'ice-servers', message })
  }
}
