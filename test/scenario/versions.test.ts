import { describe, expect, it } from 'vitest'
import type { Abilities } from '../../src/host/wire/abilities.js'
import type { Self } from '../../src/host/wire/peers.js'
import { type Dialect, dialectOf, protocol, protocolVersion } from '../../src/host/wire/versions.js'
import { encodeInstruction } from '../../src/machine/instruction.js'
import { baseVersion, machineVersion, versionNeeded } from '../../src/machine/version.js'
import { readByte, readTime, writeByte, writeTime } from '../../src/shared/bytes.js'
import type { SimBrowser } from '../../src/simulation/doubles/browser.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { isBefore, type Release, releases } from '../released/builds.js'
import { everyNth, isThorough } from '../thorough.js'
import { Story, withLease } from './story.js'

const lease = 5_000
const abroad = { ...withLease(lease), registrar: true }
const today = protocol.at(-1) ?? protocol[0]

/**
 * The next protocol version: heartbeats have an additional field, and pings another item code,
 * which today's code cannot read.
 */
class Next implements Dialect {
  readonly version = protocolVersion + 1
  waves = 0
  moods = 0

  knows(): boolean {
    return true
  }

  writeItem: Dialect['writeItem'] = (writer, item) => {
    if (item.type === 'ping') {
      writeByte(writer, 200)
      writeTime(writer, item.time)
      return
    }
    today.writeItem(writer, item)
    if (item.type === 'raft' && item.message.type === 'heartbeat') writeByte(writer, 7)
  }

  readItem: Dialect['readItem'] = (reader, from, to) => {
    if (reader.arr[reader.pos] === 200) {
      readByte(reader)
      this.waves += 1
      return { type: 'ping', time: readTime(reader) }
    }
    const item = today.readItem(reader, from, to)
    if (item.type === 'raft' && item.message.type === 'heartbeat' && readByte(reader) === 7) this.moods += 1
    return item
  }
}

/** The abilities of each browser's code. A missing one is as in today's code. */
class Codes {
  readonly #codes = new Map<string, Partial<Abilities>>()
  readonly options = { ...abroad, surgery: { abilities: (self: Self) => this.#codes.get(self.browserId) ?? {} } }

  install(browser: SimBrowser, code: Partial<Abilities>): void {
    this.#codes.set(browser.id, code)
  }

  /** Opens tabs with different code, one browser each. The first one founds the room. */
  async open(story: Story, ...codes: readonly Partial<Abilities>[]): Promise<SimTab[]> {
    const tabs: SimTab[] = []
    for (const code of codes) {
      const tab = this.openTab(story, code)
      tabs.push(tab)
      await story.until(() => tab.page.room.status === 'ready', 10_000, `${tab.name} ready`)
    }
    await story.pass(3_000)
    return tabs
  }

  openTab(story: Story, code: Partial<Abilities>): SimTab {
    const browser = story.sim.createBrowser()
    this.install(browser, code)
    return story.sim.openTab(browser)
  }
}

/** The codes of the errors that a room has reported. */
function errorsOf(tab: SimTab): string[] {
  const codes: string[] = []
  tab.page.room.addEventListener('error', (event) => {
    const { detail } = event as CustomEvent<{ readonly code: string }>
    codes.push(detail.code)
  })
  return codes
}

async function lockEach(story: Story, tabs: readonly SimTab[]): Promise<void> {
  const held = tabs.map((tab, i) => story.ask(tab, `doc ${i}`))
  await story.until(() => held.every(({ value }) => value?.state === 'held'), 10_000, 'a lock for every tab')
  for (const tab of tabs) story.ask(tab, 'all', { mode: 'shared' })
  for (const { value } of held) await story.settle(value?.release() ?? Promise.resolve())
}

describe('[F1] neighbouring versions', () => {
  it('share a room, and each link uses the newest version that both ends speak', async () => {
    const codes = new Codes()
    const story = new Story('3 and 4', codes.options)
    const dialects = [new Next(), new Next(), new Next()] as const
    const both = dialects.map((next) => ({ protocol: [...protocol, next] }) as const)
    const [a = {}, b = {}, c = {}] = both
    // The third tab is alone with the old one at first.
    const tabs = await codes.open(story, {}, a)
    await story.pass(3_000)
    expect(dialects[0].waves + dialects[0].moods).toBe(0)
    const more = await codes.open(story, b, c)
    await lockEach(story, [...tabs, ...more])
    await story.pass(3_000)
    for (const { waves } of dialects) expect(waves).toBeGreaterThan(4)
    // Whichever tab leads, no tab has received a frame that it cannot read.
    for (const tab of [...tabs, ...more]) {
      const { refused } = await story.settle(tab.page.room.metrics())
      expect([refused.malformed, refused.version]).toEqual([0, 0])
    }
    const [old] = tabs
    old?.close()
    await story.until(
      () => dialects.filter(({ moods }) => moods > 4).length >= 2,
      3 * lease,
      'heartbeats of the next version',
    )
    await lockEach(story, [...tabs.slice(1), ...more])
  })

  it('a peer that speaks no version of the room fails with a typed error, and the others are not affected', async () => {
    const next: Partial<Abilities> = { protocol: [new Next()] }
    for (const [room, comes] of [
      [{}, next],
      [next, {}],
    ] as const) {
      const codes = new Codes()
      const story = new Story('too far apart', codes.options)
      const tabs = await codes.open(story, room, room)
      const told = tabs.map(errorsOf)
      const late = codes.openTab(story, comes)
      const ready = story.watch(late.page.room.ready)
      await story.until(() => late.page.room.status === 'failed', 10_000, 'a typed end')
      expect(late.page.room.error).toMatchObject({ name: 'IncompatiblePeerError', code: 'incompatible-peer' })
      expect(late.page.room.error?.message).toMatch(/version 7, .* 8|version 8, .* 7/)
      expect(ready.error).toBe(late.page.room.error)
      for (const codes of told) expect(codes).toEqual(['incompatible-peer'])
      expect(tabs.map(({ page }) => page.room.status)).toEqual(['ready', 'ready'])
      await lockEach(story, tabs)
    }
  })

  it('a tab that reloads with newer code beside old code gets an error, and the old one continues', async () => {
    const codes = new Codes()
    const story = new Story('deployed', codes.options)
    const [old] = await codes.open(story, {})
    if (!old) throw new Error('a tab')
    const other = story.sim.openTab(old.browser)
    await story.until(() => other.page.room.status === 'ready')
    await story.pass(3_000)
    codes.install(old.browser, { protocol: [new Next()] })
    other.reload()
    await story.until(() => other.page.room.status === 'failed', 15_000, 'a typed end')
    expect(other.page.room.error?.code).toBe('incompatible-peer')
    await story.until(() => old.page.room.status === 'ready', 3 * lease, 'the old one alone')
    await lockEach(story, [old])
  })

  it.runIf(isThorough)('a peer that can speak with only some of the members joins', async () => {
    const codes = new Codes()
    const story = new Story('between', codes.options)
    const wide = { protocol: [...protocol, new Next()] as const }
    const tabs = await codes.open(story, wide, {})
    const told = tabs.map(errorsOf)
    const late = codes.openTab(story, { protocol: [new Next()] })
    const seen = errorsOf(late)
    await story.until(() => late.page.room.status === 'ready', 10_000, 'the newest ready')
    await story.pass(2 * lease)
    expect([late.page.room.status, told, seen]).toEqual(['ready', [[], ['incompatible-peer']], ['incompatible-peer']])
  })
})

/** What a release says in its greeting. `test/browser/versions.spec.ts` runs the real builds. */
function codeOf(release: Release): Partial<Abilities> {
  const { wire, machineVersion: canApply } = releases[release]
  const oldest = isBefore(release, '0.4.0') ? 3 : 5
  const spoken = (version: number): Dialect => dialectOf(protocol, version) ?? { ...protocol[0], version }
  const later = Array.from({ length: wire - oldest }, (_, i) => spoken(oldest + 1 + i))
  return { protocol: [spoken(oldest), ...later], canApply }
}

describe('[F1] earlier releases', () => {
  const refused = { name: 'IncompatiblePeerError' }
  const old = codeOf('0.12.0')

  describe.each(everyNth(['0.2.0', '0.4.0', '0.12.0'] as const, 3, 2))('a peer of %s', (release) => {
    it.each([
      ['joins a room of today', {}, codeOf(release)],
      ['has a room that a peer of today joins', codeOf(release), {}],
    ])('%s: both are told, and the room goes on', async (_what, room, comes) => {
      const codes = new Codes()
      const story = new Story(`beside ${release}`, codes.options)
      const tabs = await codes.open(story, room, room)
      const told = tabs.map(errorsOf)
      const late = codes.openTab(story, comes)
      await story.until(() => late.page.room.status === 'failed', 10_000, 'a typed end')
      expect(late.page.room.error).toMatchObject(refused)
      expect(told).toEqual([['incompatible-peer'], ['incompatible-peer']])
      await lockEach(story, tabs)
    })
  })

  it.each(everyNth(['0.2.0', '0.12.0'] as const, 2))(
    'the pages of a room of %s reload one after the other: it has its data, and its machine rises',
    async (release) => {
      const codes = new Codes()
      const story = new Story(`update from ${release}`, codes.options)
      const tabs = await codes.open(story, codeOf(release), codeOf(release), codeOf(release))
      for (const tab of tabs) await story.settle(tab.page.room.counter('pages').add(1))
      for (const tab of tabs) {
        codes.install(tab.browser, {})
        tab.reload()
        await story.pass(3 * lease)
      }
      for (const tab of tabs) if (tab.page.room.status === 'failed') tab.reload()
      await story.until(() => tabs.every(({ page }) => page.room.status === 'ready'), 4 * lease, 'all are back')
      await story.until(() => story.sim.leader?.host.machine.version === baseVersion, 4 * lease, 'the machine raised')
      for (const tab of tabs) expect(await story.settle(tab.page.room.counter('pages').add(0))).toBe(3)
    },
  )

  it.runIf(isThorough)('a page that reaches a member but cannot speak with the leader fails', async () => {
    const codes = new Codes()
    const story = new Story('old leader', codes.options)
    const wide = { protocol: [...protocol, new Next()] as const }
    const tabs = await codes.open(story, {}, wide)
    const late = codes.openTab(story, { protocol: [new Next()] })
    await story.until(() => late.page.room.status === 'failed', 30_000, 'a typed end')
    expect(late.page.room.error).toMatchObject(refused)
    await lockEach(story, tabs)
  })

  it.runIf(isThorough)('a page that needs the vote of an older page fails, also if that one waits too', async () => {
    const codes = new Codes()
    const story = new Story('both wait', codes.options)
    const tabs = await codes.open(story, old, old, old)
    const [ann, ben] = tabs as [SimTab, SimTab]
    for (const tab of tabs) tab.crash()
    codes.install(ann.browser, {})
    for (const tab of [ann, ben]) tab.reload()
    await story.until(() => ann.page.room.status === 'failed', 30_000, 'a typed end')
    expect(ann.page.room.error).toMatchObject(refused)
  })

  it('an older page that returns with another history fails, and the room keeps its own', async () => {
    const codes = new Codes()
    const story = new Story('other history', codes.options)
    const tabs = await codes.open(story, old, old, old)
    const [ann, ben] = tabs as [SimTab, SimTab]
    for (const tab of tabs) tab.crash()
    codes.install(ann.browser, {})
    ann.browser.joinOptions = { partition: 'continue', continueAfter: 2_000 }
    ann.reload()
    await story.settle(ann.page.room.store.set('k', 1), 60_000)
    const told = errorsOf(ann)
    ben.reload()
    await story.until(() => ben.page.room.status === 'failed', 15_000, 'a typed end')
    expect([ben.page.room.error?.name, told]).toEqual([refused.name, ['incompatible-peer']])
    expect((await story.settle(ann.page.room.store.get('k')))?.value).toBe(1)
  })
})

const next = machineVersion + 1

const wide = { merge: 'store' } as const
const swapNeedsNext: Partial<Abilities> = {
  canApply: next,
  versionNeeded: (command) => (command.type === 'store.compareAndSet' ? next : versionNeeded(command)),
}

describe('[F5] the version of the machine', () => {
  const versionOf = ({ sim }: Story) => sim.leader?.host.machine.version

  it('stays where every member can follow, and rises for a command when the last older one has left', async () => {
    const codes = new Codes()
    const story = new Story('mixed', codes.options)
    const tabs = await codes.open(story, {}, swapNeedsNext, swapNeedsNext, swapNeedsNext)
    const [old, other] = tabs
    if (!old || !other) throw new Error('four tabs')
    const early = story.watch(other.page.room.store.compareAndSet('k', { revision: 0 }, 1, wide))
    await story.until(() => early.at !== null)
    expect(early.error).toMatchObject({ code: 'incompatible-peer' })
    await story.settle(other.page.room.store.set('k', 1))
    // A member that is away still counts: it may return with its old code.
    old.crash()
    await story.pass(lease / 2)
    const meanwhile = story.watch(other.page.room.store.compareAndSet('k', { revision: 0 }, 1, wide))
    await story.until(() => meanwhile.at !== null)
    expect(meanwhile.error).toMatchObject({ code: 'incompatible-peer' })
    await story.until(() => other.page.room.members.current.length === 3, 4 * lease, 'the older one removed')
    expect(versionOf(story)).toBe(baseVersion)
    const { revision = 0 } = (await story.settle(other.page.room.store.get('k'))) ?? {}
    expect(await story.settle(other.page.room.store.compareAndSet('k', { revision }, 2, wide))).toBe(true)
    expect((await story.settle(other.page.room.metrics())).machineVersion).toBe(next)
    // From then on old code cannot join, with or without data on its disk.
    old.reload()
    const young = codes.openTab(story, {})
    for (const tab of [old, young]) {
      await story.until(() => tab.page.room.status === 'failed', 15_000, 'a typed end')
      expect(tab.page.room.error?.code).toBe('incompatible-peer')
    }
    const left = tabs.filter((tab) => tab !== old)
    expect(left.map(({ page }) => page.room.status)).toEqual(['ready', 'ready', 'ready'])
    codes.install(old.browser, swapNeedsNext)
    old.reload()
    await story.until(() => old.page.room.status === 'ready', 15_000, 'updated, and back')
    await lockEach(story, tabs)
  })

  it.each(everyNth(['0.2.0', '0.3.0', '0.8.0', '0.12.0'] as const, 4, 3))(
    'is the newest for the first calls in a stored room of %s, while a member is away',
    async (release) => {
      const codes = new Codes()
      const story = new Story(`stored by ${release}`, codes.options)
      const tabs = await codes.open(story, codeOf(release), codeOf(release), codeOf(release))
      expect(versionOf(story)).toBe(releases[release].machineVersion)
      for (const tab of tabs) tab.crash()
      const [away, ...back] = tabs as [SimTab, SimTab, SimTab]
      for (const tab of back) {
        codes.install(tab.browser, {})
        tab.reload()
      }
      const calls = back.map(({ name, page: { room } }) =>
        Promise.all([
          room.store.compareAndSet(name, { revision: 0 }, 1, { merge: 'keys' }),
          room.barrier('b', { parties: 2, timeout: Infinity }).wait(),
        ]),
      )
      expect(await story.settle(Promise.all(calls))).toMatchObject([
        [true, {}],
        [true, {}],
      ])
      expect(versionOf(story)).toBe(baseVersion)
      away.reload()
      await story.until(() => away.page.room.status === 'failed', 15_000, 'a typed end')
      expect(away.page.room.error).toMatchObject({ name: 'IncompatiblePeerError' })
    },
  )

  it.each([
    ['an entry', 1_000],
    ['a snapshot', 4],
  ])(
    'stops older code that finds %s of a newer machine on its own disk, which stays as it is',
    async (_what, every) => {
      const codes = new Codes()
      const base = { ...codes.options, ...withLease(lease, every), surgery: codes.options.surgery }
      const story = new Story(`downgrade ${every}`, base)
      const [tab] = await codes.open(story, swapNeedsNext)
      if (!tab) throw new Error('a tab')
      await story.settle(tab.page.room.store.compareAndSet('k', { revision: 0 }, 'first', wide))
      for (let i = 0; i < 8; i++) await story.settle(tab.page.room.store.set('k', i))
      await story.pass(1_000)
      tab.close()
      codes.install(tab.browser, {})
      tab.reload()
      await story.until(() => tab.page.room.status === 'failed', 10_000, 'a typed end')
      expect(tab.page.room.error).toMatchObject({ code: 'incompatible-peer' })
      codes.install(tab.browser, { canApply: next })
      tab.reload()
      await story.until(() => tab.page.room.status === 'ready', 10_000, 'ready again')
      expect((await story.settle(tab.page.room.store.get('k')))?.value).toBe(7)
    },
  )

  it('is raised only by the leader', async () => {
    const story = new Story('a liar raises', withLease(lease))
    const tabs = await story.open(2)
    const leader = story.leaderOf(tabs)
    const liar = tabs.find((tab) => tab !== leader)
    const { refused } = await story.settle(leader.page.room.metrics())
    const raise = encodeInstruction({ type: 'raise', version: 1_000 })
    if (!liar) throw new Error('two tabs')
    story.say(liar, leader, [{ type: 'submit', instructions: [raise, Uint8Array.of(1, 2, 3)] }])
    await story.pass(1_000)
    const after = await story.settle(leader.page.room.metrics())
    expect([after.machineVersion, after.refused.instruction - refused.instruction]).toEqual([baseVersion, 2])
    await lockEach(story, tabs)
  })
})
