import type { World } from '../doubles/world.js'

/** A resource outside the room that refuses tokens older than the newest one it has seen (T1). */
export class FenceRegister {
  readonly #world: World
  readonly #newest = new Map<string, number>()

  constructor(world: World) {
    this.#world = world
  }

  /**
   * A write under a token arrives. `isCertain`: its writer reads `held` at this moment, so a
   * refusal would mean that another page was let in too.
   */
  write(name: string, token: number, isCertain: boolean): boolean {
    const newest = this.#newest.get(name) ?? 0
    if (token < newest) {
      if (isCertain) this.#world.convict('fence', `${name}: the certain holder of ${token} came after ${newest}`)
      return false
    }
    this.#newest.set(name, token)
    return true
  }
}
