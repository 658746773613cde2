/** Lets the HTTP servers of `vite dev` and `vite preview` answer `/signal`, with mailboxes. */
import type { Server } from 'node:http'
import type { CommonServerOptions, HttpServer, Plugin, ResolvedConfig } from 'vite'
import { prepareMailbox } from '../signaling/mailbox/project-folder.js'
import { createSignalingServer } from '../signaling/server/server.js'
import { warnOfNoServer } from './command.js'
import { guard } from './guard.js'
import { hideMailboxes } from './mailbox-folder.js'

/** The default of `openRoom` and of `comity serve`. Neither follows Vite's `base`. */
const path = '/signal'

interface Settings {
  readonly printCommand: boolean
  readonly revocable: boolean
}

export function serverHooks({
  printCommand,
  revocable,
}: Settings): Pick<Plugin, 'configureServer' | 'configurePreviewServer'> {
  return {
    async configureServer({ httpServer, middlewares, config }) {
      middlewares.use(hideMailboxes)
      if (httpServer) await attach(httpServer, config, 'dev', revocable)
      else if (printCommand && servesPages(config) && ruleFor(config.server) === undefined)
        warnOfNoServer(config, 'Vite in middleware mode', revocable)
    },
    configurePreviewServer: ({ httpServer, config }) => attach(httpServer, config, 'preview', revocable),
  }
}

/** The signaling server ends with the HTTP server. After a change of the config, Vite makes a new one. */
async function attach(
  http: HttpServer,
  config: ResolvedConfig,
  kind: 'dev' | 'preview',
  revocable: boolean,
): Promise<void> {
  const section = kind === 'dev' ? 'server' : 'preview'
  const rule = ruleFor(config[section])
  if (rule !== undefined)
    return config.logger.info(`comity: the proxy ${JSON.stringify(rule)} takes ${path}, so its target has to answer it`)
  const mailbox = { directory: await prepareMailbox(config.root, kind) }
  // With `https` it is a server for HTTP/2, which takes WebSockets over HTTP/1.1.
  const server = await createSignalingServer({ server: http as Server, path, mailbox, revocable })
  guard(http, path, config, section)
  afterClose(http as Server, () =>
    server.close().catch(({ message }: Error) => config.logger.warn(`comity: ${message}`)),
  )
}

/** Lets `close` of the server wait for `end`. Vite awaits no listener, and its process may exit right after that call. */
function afterClose(http: Server, end: () => Promise<void>): void {
  const close = http.close.bind(http)
  http.close = (done) => close((error) => void end().then(() => done?.(error)))
}

/** Vitest, Astro's build and Nuxt's renderer use middleware mode only to load modules. */
function servesPages({ plugins, logLevel, build }: ResolvedConfig): boolean {
  return !plugins.some(({ name }) => name.startsWith('vitest')) && logLevel !== 'silent' && !build.ssr
}

/** The key of the app's `proxy` that takes the path. */
function ruleFor({ proxy = {} }: CommonServerOptions): string | undefined {
  return Object.keys(proxy).find((key) => proxy[key] && takesPath(key))
}

/** Reads a key of `proxy` as Vite does. */
function takesPath(key: string): boolean {
  return key.startsWith('^') ? new RegExp(key).test(path) : path.startsWith(key)
}
