/** The code of pages and servers with a mailbox, as a release has it or as it is today. */
import { importRelease } from '../../bench/release.js'
import { createSecret } from '../../src/client/secret.js'
import { createServerObject, worker } from '../../src/cloudflare/index.js'
import { httpStorage } from '../../src/mailbox/http.js'
import { mailbox, observeMailbox } from '../../src/mailbox/index.js'
import { replicate } from '../../src/reducer/index.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { createNetwork } from '../../src/testing/index.js'
import { ComityProvider } from '../../src/yjs/index.js'
import type { Release } from './builds.js'

export const todaysPages = { ComityProvider, createNetwork, createSecret, mailbox, observeMailbox, replicate }
export const todaysServers = { createServerObject, createSignalingServer, httpStorage, worker }

export type PageCode = typeof todaysPages
export type ServerCode = typeof todaysServers

/** For 0.11.0 and later. `more` are further source files, with the exports `More`. Rejects if git lacks the release's commit. */
export function loadPageCode<More = unknown>(release: Release, ...more: string[]): Promise<PageCode & More> {
  const entries = ['mailbox', 'reducer', 'testing', 'yjs'].map((name) => `src/${name}/index.ts`)
  return importRelease(release, [...entries, 'src/client/secret.ts', ...more])
}

/** The servers, and a page's client for their HTTP format. Otherwise as `loadPageCode`. */
export function loadServerCode(release: Release): Promise<ServerCode> {
  return importRelease(release, ['src/cloudflare/index.ts', 'src/signaling/index.ts', 'src/mailbox/http.ts'])
}
