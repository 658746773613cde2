/** The options of `openRoom` with which a room may open early. */
import { checkJoin, type JoinOptions } from '../../client/options.js'
import { parseSignalingUrls } from '../../signaling/client/urls.js'
import { checkWords, type Words } from '../words.js'

export interface FirstOptions {
  readonly server: string | URL
  /** That server among the room's signaling. */
  readonly socketUrl: string
  readonly askName: boolean
  readonly bar: boolean | 'floating' | Element
  readonly words: Words
  /** As in `Opening`, but without the mailbox. */
  readonly join: JoinOptions<never>
}

/** None of these changes who the page is, where its data is, or when its call resolves. */
const harmless = ['signaling', 'iceServers', 'debug', 'onWaiting', 'merge', 'whenNoQuorum', 'state', 'linger']

/** Undefined for any other options, also for wrong ones. The usual call reports those. */
export function firstOptionsOf(name: string, options: unknown): FirstOptions | undefined {
  try {
    const given = Object.entries(options ?? {}).filter(([key, value]) => value !== undefined || key === 'secret')
    const {
      server = '/signal',
      askName = false,
      bar = true,
      words,
      versions: _,
      signal,
      ...more
    } = Object.fromEntries(given)
    const isBar = typeof bar === 'boolean' || bar === 'floating' || bar instanceof Element
    const mayAsk = askName === false || (askName === true && bar)
    if (!server || !isBar || !mayAsk || Object.keys(more).some((key) => !harmless.includes(key))) return undefined
    const join = { defaults: '2027-02', relayFirst: true, signaling: server, ...more } as const
    const [socketUrl = ''] = parseSignalingUrls(server)
    if (signal?.aborted) return undefined
    // Only a server at which the room meets knows whether a keeper has it.
    if (!checkJoin(name, { ...join, signal }).urls.includes(socketUrl)) return undefined
    return { server, socketUrl, askName, bar, words: checkWords(words), join }
  } catch {
    return undefined
  }
}
