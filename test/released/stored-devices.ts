/** Takes all that a simulated browser has stored of a room, and gives it to a browser of another test network. */
import type { TextStorage } from '../../src/client/page/platform.js'
import type { Merges } from '../../src/contract/merges.js'
import type { Incarnation } from '../../src/raft/entry.js'
import type { Mark } from '../../src/shared/unsent-marks.js'
import type { SimBrowser } from '../../src/simulation/doubles/browser.js'
import { SimDisk } from '../../src/simulation/doubles/disk.js'
import type { World } from '../../src/simulation/doubles/world.js'
import { MemoryVariables } from '../../src/storage/memory-variables.js'
import type { StoredState } from '../../src/storage/storage.js'
import type { StoredReplica } from '../../src/storage/variables.js'

interface Identity {
  readonly incarnation: Incarnation
  readonly earlierLives: readonly Incarnation[]
  readonly state: StoredState
}

/** The databases and the `localStorage` of one browser. */
export interface Device {
  readonly id: string
  readonly roomId: string | null
  /** By peer id. The one that was used last stands last. */
  readonly identities: ReadonlyMap<string, Identity>
  readonly archived: ReadonlyMap<string, number>
  readonly merges: Merges | undefined
  readonly mailboxCopy: Uint8Array[] | undefined
  readonly marks: ReadonlyMap<string, Mark | true>
  readonly notes: ReadonlySet<string>
  readonly texts: ReadonlyMap<string, string>
  readonly variables: StoredReplica
}

/** Equals no print, so the next page compares all its variables. */
const noPrint = Number.NaN

/** The browser must have no open page. */
export async function readDevice(browser: SimBrowser): Promise<Device> {
  const exchanged = await browser.variables.exchange({
    print: () => noPrint,
    meet: (next) => ({ next, print: noPrint, printBefore: () => noPrint, missing: [...next.versions.keys()] }),
  })
  if (!exchanged) throw new Error('the browser has not given its variables')
  const identityOf = (disk: SimDisk): Identity => ({
    incarnation: disk.memory.incarnation,
    earlierLives: disk.earlierLives,
    state: disk.read(),
  })
  return structuredClone({
    id: browser.id,
    roomId: browser.roomId,
    identities: new Map([...browser.disks].map(([peerId, disk]) => [peerId, identityOf(disk)])),
    archived: browser.archived,
    merges: browser.merges,
    mailboxCopy: browser.mailboxCopy,
    marks: browser.marks.stored,
    notes: browser.notes.stored,
    texts: browser.textStorage.stored,
    variables: { ...exchanged.next, versions: exchanged.read },
  })
}

/** Replaces all that the browser has stored. It must have no open page. */
export async function writeDevice(world: World, browser: SimBrowser, recorded: Device): Promise<void> {
  const device = structuredClone(recorded)
  const disks = new Map([...device.identities].map(([peerId, one]) => [peerId, diskOf(world, peerId, one)]))
  refill(browser.disks, disks)
  refill(browser.archived, device.archived)
  refill(browser.marks.stored, device.marks)
  refill(browser.textStorage.stored, device.texts)
  browser.notes.stored.clear()
  for (const note of device.notes) browser.notes.stored.add(note)
  browser.roomId = device.roomId
  browser.merges = device.merges
  browser.mailboxCopy = device.mailboxCopy
  browser.variables = new MemoryVariables()
  await browser.variables.exchange({
    print: () => noPrint,
    meet: () => ({ next: device.variables, print: noPrint, printBefore: () => noPrint, missing: [] }),
  })
}

/** A `localStorage` that has those texts, and changes them. */
export function textStorageOf(texts: Map<string, string>): TextStorage {
  return {
    get length() {
      return texts.size
    },
    key: (index) => [...texts.keys()][index] ?? null,
    getItem: (key) => texts.get(key) ?? null,
    setItem: (key, text) => void texts.set(key, text),
    removeItem: (key) => void texts.delete(key),
  }
}

function diskOf(world: World, peerId: string, { incarnation, earlierLives, state }: Identity): SimDisk {
  const disk = new SimDisk(world, peerId)
  disk.memory.incarnation = incarnation
  disk.earlierLives = earlierLives
  const groups = [...state.groups].map(([group, { hardState, snapshot, entries }]) => ({
    group,
    hardState,
    // An installed snapshot replaces the entries that a log keeps before it.
    entries: entries.filter(({ index }) => index > (snapshot?.meta.index ?? 0)),
    ...(snapshot && { installed: snapshot }),
  }))
  disk.overwrite({ reset: true, ...(state.lineage && { lineage: state.lineage }), groups })
  return disk
}

function refill<V>(map: Map<string, V>, from: ReadonlyMap<string, V>): void {
  map.clear()
  for (const [key, value] of from) map.set(key, value)
}
