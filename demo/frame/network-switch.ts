/**
 * Takes this browser off the network, as a flight does: its pages lose their connections to the signaling server and to other browsers, and get no new
 * ones. The room is not told; it finds out by itself. All tabs of the browser follow, since they share one disk and talk to each other directly: one of them
 * alone would not be apart. The choice outlives a reload.
 */
import { recall, remember } from './memory.js'

const storageKey = 'comity-demo:offline'

const isStored = (): boolean => recall('localStorage', storageKey) === true
const isOnLine = () => Reflect.get(Navigator.prototype, 'onLine', navigator) as boolean

const sockets = new Set<WebSocket>()
const connections = new Set<RTCPeerConnection>()

/** To be made before the page joins its room. */
export class NetworkSwitch {
  #isOffline = isStored()

  constructor() {
    Object.defineProperty(navigator, 'onLine', { get: () => !this.#isOffline && isOnLine() })
    this.#replaceSockets()
    this.#replaceConnections()
    this.#replaceFetch()
    addEventListener('storage', ({ key }) => {
      if (key === storageKey || key === null) this.#apply(isStored())
    })
  }

  get isOffline(): boolean {
    return this.#isOffline
  }

  set(isOffline: boolean): void {
    remember('localStorage', storageKey, isOffline)
    this.#apply(isOffline)
  }

  #apply(isOffline: boolean): void {
    if (isOffline === this.#isOffline) return
    this.#isOffline = isOffline
    for (const open of [...sockets, ...connections]) open.close()
    sockets.clear()
    connections.clear()
    // As the browser tells it, so that the room dials at once.
    dispatchEvent(new Event(isOffline ? 'offline' : 'online'))
  }

  #replaceSockets(): void {
    const isOffline = () => this.#isOffline
    globalThis.WebSocket = class extends WebSocket {
      constructor(url: string | URL, protocols?: string | string[]) {
        if (isOffline()) throw new DOMException('This browser is offline', 'NetworkError')
        super(url, protocols)
        sockets.add(this)
        this.addEventListener('close', () => sockets.delete(this))
      }
    }
  }

  /** The mailbox is at the signaling path. */
  #replaceFetch(): void {
    const { fetch } = globalThis
    globalThis.fetch = async (resource, options) => {
      const { pathname } = new URL(resource instanceof Request ? resource.url : resource, location.href)
      if (this.#isOffline && pathname === '/signal') throw new TypeError('This browser is offline')
      return fetch(resource, options)
    }
  }

  #replaceConnections(): void {
    const isOffline = () => this.#isOffline
    globalThis.RTCPeerConnection = class extends RTCPeerConnection {
      constructor(configuration?: RTCConfiguration) {
        // By relays alone, of which there is none: it never connects.
        super(isOffline() ? { iceServers: [], iceTransportPolicy: 'relay' } : configuration)
        connections.add(this)
      }

      override close(): void {
        connections.delete(this)
        super.close()
      }
    }
  }
}
