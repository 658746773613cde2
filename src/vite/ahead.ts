/** Puts the script of `ahead-script.ts` into each built page that opens the room of an invite. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { HtmlTagDescriptor, Plugin, ResolvedConfig, Rolldown } from 'vite'
import { type Place, scriptOf } from './ahead-script.js'
import { callsIn, type RoomCall } from './room-calls.js'
import { restFiles } from './split.js'

/** What an app passes to `openRoom` or `roomsOf`, for a build that cannot read it from constants. */
export interface FirstVisitOptions {
  /** The first argument. */
  room?: string | undefined
  /** The option `server`. */
  server?: string | undefined
}

type Hooks = Pick<Plugin, 'buildEnd' | 'transformIndexHtml'>

/** `split` has the hooks of `splitHooks`. A plugin has one hook for its pages, so this one calls theirs. */
export function aheadHooks(given: FirstVisitOptions, split: Hooks): Hooks {
  /** By the ids of their modules. */
  const calls = new Map<string, RoomCall[]>()
  let config: ResolvedConfig | undefined
  return {
    async buildEnd(error) {
      if (error || this.environment.mode !== 'build' || this.environment.config.consumer !== 'client') return
      config = this.environment.getTopLevelConfig()
      for (const id of this.getModuleIds()) calls.set(id, await callsIn(this, id))
    },
    transformIndexHtml: {
      order: 'post',
      async handler(html, context) {
        const { bundle, chunk } = context
        const tags: HtmlTagDescriptor[] =
          (await Object(split.transformIndexHtml).handler?.call(this, html, context)) ?? []
        if (!bundle || !chunk || !config) return tags
        const made = modulesOf(chunk, bundle).flatMap((id) => calls.get(id) ?? [])
        // Any other page has links to those chunks already.
        const later = tags.some(({ tag }) => tag === 'meta') ? addressesOf(restFiles(bundle, chunk), chunk, html) : []
        if (made.length > 0 && made.every(({ hasNoFirstList }) => hasNoFirstList))
          return [...tags, ...later.map(linkTo)]
        const places = new Map(made.flatMap((call) => placesOf(call, given)).map((place) => [place.join('\0'), place]))
        if (places.size === 0 || forbidsInline(html, config)) return tags
        const children = scriptOf([...places.values()], later)
        // The charset has to be near the start, and a script would wait for the style sheets ahead of it.
        const charset = /<meta\s[^>]*charset[^>]*>/i
        if (!charset.test(html)) return [...tags, { tag: 'script', children, injectTo: 'head-prepend' }]
        return { html: html.replace(charset, (tag) => `${tag}<script>${children}</script>`), tags }
      },
    },
  }
}

/** The page has the app's `base` before its entry, or before the imports of an entry that has no code. */
function addressesOf(files: readonly string[], { fileName, imports }: Rolldown.OutputChunk, html: string): string[] {
  for (const named of [fileName, ...imports]) {
    const address = html.split('"').find((text) => text.endsWith(`/${named}`))
    if (address) return files.map((file) => address.slice(0, -named.length) + file)
  }
  return []
}

function linkTo(href: string): HtmlTagDescriptor {
  return { tag: 'link', attrs: { rel: 'modulepreload', crossorigin: true, href }, injectTo: 'head' }
}

function placesOf({ name, server, hasNoFirstList }: RoomCall, given: FirstVisitOptions): Place[] {
  const place = [name ?? given.room, server ?? given.server] as const
  // `fetch` refuses an address with a login.
  return !hasNoFirstList && place[0] && place[1] && !/[@#]/.test(place[1]) ? [place as Place] : []
}

/** Those of a page, with the chunks that it loads later. */
function modulesOf(entry: Rolldown.OutputChunk, bundle: Rolldown.OutputBundle): string[] {
  const chunks = new Set([entry])
  for (const { imports, dynamicImports } of chunks)
    for (const file of [...imports, ...dynamicImports]) if (bundle[file]?.type === 'chunk') chunks.add(bundle[file])
  return [...chunks].flatMap(({ moduleIds }) => moduleIds)
}

/** Whether the project has a policy for scripts. A browser would report the script, unless Vite gives it a nonce. */
function forbidsInline(html: string, { html: options, preview, root, publicDir }: ResolvedConfig): boolean {
  const files = [publicDir && join(publicDir, '_headers'), join(root, 'vercel.json'), join(root, 'netlify.toml')]
  const texts = [
    html,
    JSON.stringify(preview.headers ?? {}),
    ...files.filter(existsSync).map((file) => readFileSync(file, 'utf8')),
  ]
  return !options?.cspNonce && texts.some((text) => /\b(script|default)-src\b/.test(text))
}

/** Throws `TypeError` unless this can be the plugin's option `firstVisit`. */
export function checkFirstVisit(given: unknown): void {
  if (typeof given === 'boolean') return
  if (typeof given !== 'object' || given === null)
    throw new TypeError(`firstVisit: expected a boolean or an object, got ${given === null ? null : typeof given}`)
  for (const [key, value] of Object.entries(given))
    if (!['room', 'server'].includes(key) || (value !== undefined && typeof value !== 'string'))
      throw new TypeError(`firstVisit.${key}: expected only room and server, as strings`)
}
