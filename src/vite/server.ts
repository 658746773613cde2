/** Lets the HTTP servers of `vite dev` and `vite preview` answer `/signal`, with mailboxes. */
import type { Server } from 'node:http'
import type { HttpServer, Plugin, ResolvedConfig } from 'vite'
import { createSignalingServer } from '../signaling/server/server.js'
import { guard } from './guard.js'
import { hideMailboxes, prepareMailbox } from './mailbox-folder.js'

/** The default of `openRoom` and of `comity serve`. Neither follows Vite's `base`. */
const path = '/signal'

export function serverHooks(): Pick<Plugin, 'configureServer' | 'configurePreviewServer'> {
  return {
    async configureServer({ httpServer, middlewares, config }) {
      middlewares.use(hideMailboxes)
      // Middleware mode has none, and Vitest uses that mode.
      if (httpServer) await attach(httpServer, config, 'dev')
    },
    configurePreviewServer: ({ httpServer, config }) => attach(httpServer, config, 'preview'),
  }
}

/** The signaling server ends with the HTTP server. After a change of the config, Vite makes a new one. */
async function attach(http: HttpServer, config: ResolvedConfig, kind: 'dev' | 'preview'): Promise<void> {
  const { proxy = {} } = kind === 'dev' ? config.server : config.preview
  const rule = Object.keys(proxy).find((key) => proxy[key] && takesPath(key))
  if (rule !== undefined)
    return config.logger.info(`comity: the proxy ${JSON.stringify(rule)} takes ${path}, so its target has to answer it`)
  const mailbox = { directory: await prepareMailbox(config.root, kind) }
  // With `https` it is a server for HTTP/2, which takes WebSockets over HTTP/1.1.
  const server = await createSignalingServer({ server: http as Server, path, mailbox })
  guard(http, path, config, kind === 'dev' ? 'server' : 'preview')
  afterClose(http as Server, () =>
    server.close().catch(({ message }: Error) => config.logger.warn(`comity: ${message}`)),
  )
}

/** Lets `close` of the server wait for `end`. Vite awaits no listener, and its process may exit right after that call. */
function afterClose(http: Server, end: () => Promise<void>): void {
  const close = http.close.bind(http)
  http.close = (done) => close((error) => void end().then(() => done?.(error)))
}

/** Reads a key of `proxy` as Vite does. */
function takesPath(key: string): boolean {
  return key.startsWith('^') ? new RegExp(key).test(path) : path.startsWith(key)
}
