/** Pages that edit a Yjs document, and a keeper that stores it, for scenarios. */
import { onTestFinished } from 'vitest'
import * as Y from 'yjs'
import type { ComityError } from '../../src/index.js'
import { KeptDocuments } from '../../src/keeper/kept-documents.js'
import { StorageFault } from '../../src/shared/storage-fault.js'
import type { SimTab } from '../../src/simulation/tab.js'
import type { DocumentGap } from '../../src/storage/documents.js'
import { ComityProvider, type ProviderOptions } from '../../src/yjs/index.js'
import { Story } from './story.js'

interface EditorOptions extends ProviderOptions {
  readonly name?: string
  readonly doc?: Y.Doc
}

export const peerOf = (tab: SimTab) => Reflect.get(tab.page.room, Symbol.for('comity.peer'))

export class Editor {
  readonly tab: SimTab
  readonly doc: Y.Doc
  readonly text: Y.Text
  readonly provider: ComityProvider
  readonly errors: ComityError[] = []

  constructor(tab: SimTab, { name = 'notes', doc = new Y.Doc(), ...options }: EditorOptions = {}) {
    this.tab = tab
    this.doc = doc
    this.text = doc.getText('text')
    this.provider = new ComityProvider(tab.page.room, name, doc, options)
    this.provider.on('error', (error) => this.errors.push(error))
    onTestFinished(() => doc.destroy())
  }

  get peerId(): string {
    return this.tab.page.peerId
  }
}

/** A keeper's disk, whose writes take 30 ms of the keeper's time and die with it. */
class Disk {
  readonly stored = new Map<string, Uint8Array[]>()
  readonly gaps = new Map<string, DocumentGap>()
  after: (ms: number, run: () => void) => void = () => {}
  isFull = false

  get count() {
    return this.stored.size
  }

  get bytes() {
    return this.costOf([...this.stored.values()].flat())
  }

  names = () => [...this.stored.keys()]
  costOf = (updates: readonly Uint8Array[]) => updates.reduce((sum, { length }) => sum + length, 0)
  read = (name: string) => ({ updates: this.stored.get(name) ?? [], isDamaged: false })
  append = (name: string, updates: readonly Uint8Array[]) => this.#write(name, [...this.read(name).updates, ...updates])
  replace = (name: string, state: Uint8Array) => this.#write(name, [state])

  gapOf = (name: string) => this.gaps.get(name) ?? null

  async setGap(name: string, gap: DocumentGap | null) {
    await this.#flush()
    if (gap) this.gaps.set(name, gap)
    else this.gaps.delete(name)
  }

  sizeOf(name: string) {
    const [state, ...log] = this.read(name).updates
    return state ? { state: state.length, log: this.costOf(log) } : null
  }

  textOf(name: string): string {
    const doc = new Y.Doc()
    for (const update of this.read(name).updates) Y.applyUpdate(doc, update)
    return doc.getText('text').toString()
  }

  async #write(name: string, updates: Uint8Array[]) {
    await this.#flush()
    this.stored.set(name, updates)
  }

  async #flush() {
    await new Promise<void>((resolve) => this.after(30, resolve))
    if (this.isFull) throw new StorageFault('quota', 'full')
  }
}

export class Keeper {
  readonly tab: SimTab
  readonly disk = new Disk()
  readonly lines: string[] = []
  readonly limits = { documents: 1_000, documentBytes: 30_000_000 }
  documents!: KeptDocuments
  yjs: typeof Y | null = Y
  reachedLimit: { limit: string; value: number } | null = null

  constructor(story: Story, tab = story.sim.openTab(story.sim.createKeeper())) {
    this.tab = tab
    this.#serve()
  }

  restart(): void {
    this.tab.reload()
    this.#serve()
  }

  #serve(): void {
    const { channels, clock } = peerOf(this.tab).connection
    this.disk.after = (ms, run) => clock.after(ms, run)
    this.documents = new KeptDocuments({
      channels,
      clock,
      storage: this.disk,
      isPaced: this.tab.browser.voters === 'keepers',
      limits: this.limits,
      reachedLimit: () => this.reachedLimit,
      loadYjs: async () => this.yjs,
      log: (line) => this.lines.push(line),
      onRefused: () => {},
    })
  }
}

export async function keptRoom(seed: string, browsers: number) {
  const story = new Story(seed, { registrar: true })
  const keeper = new Keeper(story)
  const tabs = (await story.open(...Array.from({ length: browsers }, () => 1))) as [SimTab, SimTab, SimTab]
  await story.until(() => keeper.tab.page.connection.status?.role === 'leader')
  await story.pass(500)
  return { story, keeper, tabs }
}

/** Resolves in the moment in which the page of a new browser is ready. */
export async function newcomer(story: Story): Promise<SimTab> {
  const tab = story.sim.openTab(story.sim.createBrowser())
  await story.until(() => tab.page.room.status === 'ready')
  return tab
}

/** Resolves with the text that the editor has in the moment of its first `synced`. */
export function textWhenSynced(story: Story, { provider, text }: Editor): Promise<string> {
  const synced = new Promise<string>((resolve) => provider.once('synced', () => resolve(text.toString())))
  return story.settle(synced, 2_000)
}
