/**
 * Lets Node itself load `src` in a worker of Vitest. In Vitest's own runner each call between two modules passes a
 * getter, which slows the simulator down. `vitest.config.ts` names the projects that use this file.
 */
import module from 'node:module'
import process from 'node:process'
import { pathToFileURL } from 'node:url'
import { afterAll, vi } from 'vitest'

/** Vitest runs this file again for each test file of a worker. */
const isRegistered = Symbol.for('comity.native-hooks')

if (!Reflect.has(module, isRegistered)) {
  Reflect.set(module, isRegistered, true)
  const bundle = pathToFileURL(String(process.env['COMITY_SIMPLE_PEER'])).href
  module.createRequire(import.meta.filename)('../scripts/resolve.ts')
  module.registerHooks({
    resolve(specifier, context, next) {
      const found = next(specifier, context)
      return found.url.endsWith('/src/network/simple-peer.ts') ? next(bundle, context) : found
    },
  })
}

// The next file of this worker gets the real globals.
afterAll(() => void vi.unstubAllGlobals())

// Node writes its cache at the exit, and Vitest kills its workers.
afterAll(() => module.flushCompileCache())
