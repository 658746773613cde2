/** The code of pages and servers with a mailbox, as a release has it or as it is today. */
import { importRelease } from '../../bench/release.js'
import { createSecret } from '../../src/client/secret.js'
import { createServerObject, worker } from '../../src/cloudflare/index.js'
import { mailbox, observeMailbox } from '../../src/mailbox/index.js'
import { httpStorage } from '../../src/mailbox/storage/http.js'
import { replicate } from '../../src/reducer/index.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { createNetwork } from '../../src/testing/index.js'
import { ComityProvider } from '../../src/yjs/index.js'
import { isBefore, type Release } from './builds.js'

export const todaysPages = { ComityProvider, createNetwork, createSecret, mailbox, observeMailbox, replicate }
export const todaysServers = { createServerObject, createSignalingServer, httpStorage, worker }

export type PageCode = typeof todaysPages
export type ServerCode = typeof todaysServers

/** The path of a file of `src/mailbox` in a release. Up to 0.14.0 that folder had no folders. */
export function pathIn(release: Release, folder: string, file: string): string {
  return isBefore('0.14.0', release) ? `src/mailbox/${folder}/${file}` : `src/mailbox/${file}`
}

/** For 0.11.0 and later. `more` are further source files, with the exports `More`. Rejects if git lacks the release's commit. */
export function loadPageCode<More = unknown>(release: Release, ...more: string[]): Promise<PageCode & More> {
  const entries = ['mailbox', 'reducer', 'testing', 'yjs'].map((name) => `src/${name}/index.ts`)
  return importRelease(release, [...entries, 'src/client/secret.ts', ...more])
}

/** The servers, and a page's client for their HTTP format. Otherwise as `loadPageCode`. */
export function loadServerCode(release: Release): Promise<ServerCode> {
  return importRelease(release, [
    'src/cloudflare/index.ts',
    'src/signaling/index.ts',
    pathIn(release, 'storage', 'http.ts'),
  ])
}
