/** A team's room in virtual time. Its signaling server has a keeper with `voters: 'keepers'`. */
import { defaultTiming } from '../../src/machine/settings.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { Story } from './story.js'

export const { lease } = defaultTiming
/** Longer than any story, ms. */
export const night = 3_600_000

export class Office extends Story {
  readonly keeper: SimTab

  constructor(seed: string, { create = true, voters = 'keepers' as 'all' | 'keepers' } = {}) {
    super(seed, { registrar: true, topology: true })
    this.keeper = this.addKeeper(create, voters)
  }

  addKeeper(create = false, voters: 'all' | 'keepers' = 'keepers'): SimTab {
    return this.sim.openTab(Object.assign(this.sim.createKeeper(), { voters, joinOptions: { create } }))
  }

  /** As the first keeper knows them. */
  get voters(): readonly string[] {
    return this.hostOf(this.keeper).host.status.configuration.voters
  }

  /** Opens a page in a new browser. */
  visit(): SimTab {
    return this.sim.openTab(this.sim.createBrowser())
  }

  /** Resolves as soon as the `join` of so many new browsers would. */
  async gather(people: number): Promise<[SimTab, SimTab, ...SimTab[]]> {
    if (this.keeper.browser.joinOptions.create) await this.settle(this.keeper.page.room.ready)
    const tabs = Array.from({ length: people }, () => this.visit())
    await this.until(() => this.keeper.page.connection.status?.role === 'leader')
    await this.settle(Promise.all(tabs.map(({ page }) => page.room.ready.then(() => page.room.locks.query()))))
    return tabs as [SimTab, SimTab]
  }

  async stopServer(how: 'deploy' | 'crash'): Promise<void> {
    if (how === 'deploy') await this.settle(this.keeper.page.room.leave(), 1_000)
    this.keeper.crash()
    this.sim.registrar?.goDown()
  }

  startServer(): void {
    this.sim.registrar?.comeUp(false)
    this.keeper.reload()
  }

  /** The person decides to go on without the keeper. */
  async recover({ page: { room } }: SimTab): Promise<void> {
    await this.until(() => room.status === 'no-quorum', 2 * lease)
    await this.settle(room.recover({ acceptDataLoss: true }))
  }

  async write(tab: SimTab, key: string): Promise<void> {
    await this.settle(tab.page.room.store.set(key, tab.name))
  }

  /** Waits until the keeper's store has the key. */
  async untilKept(key: string): Promise<void> {
    const value = this.keeper.page.room.store.observe(key)
    const stop = value.subscribe(() => {})
    await this.until(() => value.current !== undefined && value.current !== null, 3 * lease, `the key ${key}`)
    stop()
  }
}
