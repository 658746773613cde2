/**
 * Lets Node itself load `src` in a worker of Vitest. In Vitest's own runner each call between two modules passes a
 * getter, which slows the simulator down. `vitest.config.ts` names the projects that use this file.
 */
import module from 'node:module'

const hooks = `${import.meta.dirname}/native-hooks.mjs`
/** Vitest runs this file again for each test file of a worker. */
const isRegistered = Symbol.for('comity.native-hooks')

if (!Reflect.has(module, isRegistered)) {
  Reflect.set(module, isRegistered, true)
  module.registerHooks(module.createRequire(hooks)(hooks))
}
