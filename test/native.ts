/**
 * Lets Node itself load `src` in a worker of Vitest. In Vitest's own runner each call between two modules passes a
 * getter, which slows the simulator down. `vitest.config.ts` names the projects that use this file.
 */
import module from 'node:module'
import { pathToFileURL } from 'node:url'

const hooks = `${import.meta.dirname}/native-hooks.mjs`
/** Vitest runs this file again for each test file of a worker. */
const isRegistered = Symbol.for('comity.native-hooks')

if (!Reflect.has(module, isRegistered)) {
  Reflect.set(module, isRegistered, true)
  // Node 20 has only `register`, which Node 26 deprecates.
  const { registerHooks } = module as { registerHooks?(hooks: unknown): void }
  if (registerHooks) registerHooks(module.createRequire(hooks)(hooks))
  else module.register(pathToFileURL(hooks))
}
