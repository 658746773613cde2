/**
 * Takes this browser off the network, as a flight does: its pages lose their connections to the signaling server and to other browsers, and get no new
 * ones. The room is not told; it finds out by itself. All tabs of the browser follow, since they share one disk and talk to each other directly: one of them
 * alone would not be apart. The choice outlives a reload.
 */
const storageKey = 'comity-demo:offline'

const isOnLine = () => Reflect.get(Navigator.prototype, 'onLine', navigator) as boolean

const sockets = new Set<WebSocket>()
const connections = new Set<RTCPeerConnection>()

function isStored(): boolean {
  try {
    return localStorage.getItem(storageKey) !== null
  } catch {
    return false
  }
}

function store(isOffline: boolean): void {
  try {
    if (isOffline) localStorage.setItem(storageKey, '')
    else localStorage.removeItem(storageKey)
  } catch {
    // Without storage the choice is this page's alone.
  }
}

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
    store(isOffline)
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
