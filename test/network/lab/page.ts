/** The lab's page. It notes what an application is told, and as `rtc` and `ws` what only the browser knows. */
import { type JoinOptions, join, type Lock, type Room } from '../../../src/index.js'
import { mailbox } from '../../../src/mailbox/index.js'
import { createPairing } from '../../../src/pairing/index.js'
import { replicate } from '../../../src/reducer/index.js'

export interface Seen {
  /** `Date.now()`, which is one clock for the whole lab. */
  readonly at: number
  readonly kind: string
  readonly text: string
}

/** They reach the page as JSON. So `mailbox` is its URL. Such a room also notes its debug log. */
export type EnterOptions = Partial<Omit<JoinOptions, 'mailbox'>> & { readonly mailbox?: string }

export interface Entered {
  readonly ms: number
  readonly error?: string
  readonly pending?: true
}

declare global {
  var lab: LabPage
}

function describe(error: unknown): string {
  const { name, code, reason = '', message } = error as Record<string, unknown>
  return `${name} ${code} ${reason}: ${message}`
}

class LabPage {
  readonly seen: Seen[] = []
  readonly join = join
  readonly createPairing = createPairing
  readonly replicate = replicate
  /** Set by `enter`, also while the join is pending. */
  room!: Room
  /** Set by `hold`. */
  lock!: Lock

  note(kind: string, text: string): void {
    this.seen.push({ at: Date.now(), kind, text })
  }

  async enter(name: string, { mailbox: url, ...given }: EnterOptions, limitMs: number): Promise<Entered> {
    const mail = url && { mailbox: mailbox(url), debug: (line: string) => this.note('debug', line) }
    const options = { signaling: `wss://${location.host}/signal`, ...mail, ...given }
    const began = Date.now()
    this.note('join', name)
    const joined = join(name, { ...options, onWaiting: (why) => this.note('waiting', JSON.stringify(why)) }).then(
      () => ({}),
      (error: unknown) => ({ error: describe(error) }),
    )
    this.room = await join(name, { ...options, until: 'local' })
    this.#watch(this.room)
    const late = new Promise<object>((resolve) => setTimeout(resolve, limitMs, { pending: true }))
    return { ...(await Promise.race([joined, late])), ms: Date.now() - began }
  }

  /** Takes a lock and keeps it. */
  hold(name: string): Promise<void> {
    return new Promise((resolve, reject) => {
      const keep = (lock: Lock) => {
        this.lock = lock
        setInterval(() => this.#noteChange('lock', lock.state), 50)
        resolve()
        return new Promise(() => {})
      }
      this.room.locks.request(name, keep).catch((error: unknown) => {
        this.note('lock-error', describe(error))
        reject(error)
      })
    })
  }

  #noteChange(kind: string, text: string): void {
    if (this.seen.filter((one) => one.kind === kind).at(-1)?.text !== text) this.note(kind, text)
  }

  #watch(room: Room): void {
    room.addEventListener('statuschange', ({ detail }) => this.note('status', detail.status))
    room.addEventListener('leaderchange', ({ detail }) =>
      this.note('leader', `${detail.leader?.slice(0, 4)} term=${detail.term}`),
    )
    room.addEventListener('progress', ({ detail }) => this.note('progress', `${detail.loaded} of ${detail.total}`))
    room.addEventListener('error', ({ detail }) => this.note('error', describe(detail)))
    room.addEventListener('reset', ({ detail }) => this.note('reset', detail.cause))
    room.members.subscribe((members) => {
      const texts = members.map(
        (one) => `${one.peerId.slice(0, 4)}:${one.role}:${one.self ? 'self' : one.connected && one.link}`,
      )
      this.#noteChange('members', texts.join(' '))
    })
  }
}

globalThis.lab = new LabPage()
for (const type of ['online', 'offline']) addEventListener(type, () => lab.note('browser', type))

let connections = 0
globalThis.RTCPeerConnection = class extends RTCPeerConnection {
  constructor(configuration?: RTCConfiguration) {
    super(configuration)
    const id = ++connections
    lab.note('rtc', `${id} new`)
    this.addEventListener('connectionstatechange', () => lab.note('rtc', `${id} ${this.connectionState}`))
    this.addEventListener('icecandidateerror', (event) =>
      lab.note('rtc', `${id} ${event.errorCode} ${event.errorText}`),
    )
  }
}
globalThis.WebSocket = class extends WebSocket {
  constructor(url: string | URL, protocols?: string | string[]) {
    super(url, protocols)
    lab.note('ws', 'dial')
    for (const type of ['open', 'close']) this.addEventListener(type, () => lab.note('ws', type))
  }
}
