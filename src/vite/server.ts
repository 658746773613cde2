/** Lets the HTTP servers of `vite dev` and `vite preview` answer `/signal`, with mailboxes. */
import type { Server } from 'node:http'
import process from 'node:process'
import type { CommonServerOptions, HttpServer, Plugin, ResolvedConfig } from 'vite'
import { sharesDirectory } from '../signaling/mailbox/directory-lock.js'
import { prepareMailbox } from '../signaling/mailbox/project-folder.js'
import { createSignalingServer } from '../signaling/server/server.js'
import { type Access, flagsOf, warnOfNoServer } from './command.js'
import { guard } from './guard.js'
import { hideMailboxes } from './mailbox-folder.js'

/** The default of `openRoom` and of `comity serve`. Neither follows Vite's `base`. */
const path = '/signal'

export interface Settings {
  readonly printCommand: boolean
  readonly access: Access
}

export function serverHooks({
  printCommand,
  access,
}: Settings): Pick<Plugin, 'configureServer' | 'configurePreviewServer'> {
  return {
    async configureServer({ httpServer, middlewares, config }) {
      middlewares.use(hideMailboxes)
      if (httpServer) await attach(httpServer, config, 'dev', access)
      else if (printCommand && servesPages(config) && ruleFor(config.server) === undefined)
        warnOfNoServer(config, 'Vite in middleware mode', flagsOf(access))
    },
    configurePreviewServer: ({ httpServer, config }) => attach(httpServer, config, 'preview', access),
  }
}

/** The signaling server ends with the HTTP server. After a change of the config, Vite makes a new one. */
async function attach(
  http: HttpServer,
  config: ResolvedConfig,
  kind: 'dev' | 'preview',
  access: Access,
): Promise<void> {
  const section = kind === 'dev' ? 'server' : 'preview'
  const rule = ruleFor(config[section])
  if (rule !== undefined)
    return config.logger.info(`comity: the proxy ${JSON.stringify(rule)} takes ${path}, so its target has to answer it`)
  const mailbox = { directory: await prepareMailbox(config.root, kind) }
  const shared = { [sharesDirectory]: true }
  // With `https` it is a server for HTTP/2, which takes WebSockets over HTTP/1.1.
  const server = await createSignalingServer({ server: http as Server, path, mailbox, ...shared, ...access })
  guard(http, path, config, section)
  const close = (): Promise<void> =>
    server.close().catch(({ message }: Error) => config.logger.warn(`comity: ${message}`))
  // Ctrl+C closes no server of Vite. The goodbye leaves within this call, and the process then ends as it would have (X15).
  const interrupted = (): void => {
    void close()
    if (process.listenerCount('SIGINT') === 0) process.kill(process.pid, 'SIGINT')
  }
  process.prependOnceListener('SIGINT', interrupted)
  afterClose(http as Server, () => {
    process.off('SIGINT', interrupted)
    return close()
  })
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
