/** Short gaps in the line, with the installed package and the README's four options. `gaps.closed.ts` runs each story. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { runClosed, whyNoNamespace } from '../../scripts/namespace.js'
import { isThorough } from '../thorough.js'
import { Project, plainEnvironment } from '../tools/project.js'
import { buildGapApp } from './gap-app.js'
import type { Gap, Role, Story } from './gap-stories.js'

const stories: Record<string, Story> = {}

function addHolders(count: number, role: Role, ...gaps: [Gap, number][]): void {
  const text = gaps.map(([gap, ms]) => `${gap} for ${ms / 1_000} s`).join(', ')
  stories[`[X10] all locks and calls of ${count} writers last when the ${role}'s line is ${text}`] = {
    kind: 'holders',
    count,
    role,
    gaps,
  }
}

function addLockedPhone(role: Role): void {
  stories[`[X7] a write is saved right after its answer when the ${role} of two has locked her phone`] = {
    kind: 'lockedPhone',
    role,
  }
}

function addTypedText(role: Role): void {
  stories[`[X10] what the ${role} of two types on a silent line outlasts her locked phone`] = {
    kind: 'typedText',
    role,
  }
}

function addStalls(count: number): void {
  stories[`[X10] a lone holder notices none of ${count} stalls of 1.5 s`] = { kind: 'stalls', count }
}

function addUpload(bytes: number, kbit: number): void {
  stories[`[X10] after a stall of 6 s, no write waits for an upload of ${bytes / 1e6} MB at ${kbit} kbit/s`] = {
    kind: 'upload',
    bytes,
    kbit,
  }
}

function addDialog(benLeaves: boolean): void {
  const ben = benLeaves ? 'has left' : 'stays'
  stories[`[X10] Ann does not win the seat that Ben has saved during her confirm(), if he ${ben}`] = {
    kind: 'dialog',
    benLeaves,
  }
}

function addNewRoom(gap: Gap, until: 'local' | 'ready', isWorkerSlow = false): void {
  const worker = isWorkerSlow ? ' and a slow worker' : ''
  stories[`[X10] a new room opens soon while the line is ${gap}, with until: '${until}'${worker}`] = {
    kind: 'newRoom',
    gap,
    until,
    isWorkerSlow,
  }
}

addHolders(3, 'follower', ['offline', 1_000], ['dropped', 4_000])
addLockedPhone('leader')
addStalls(2)
addUpload(1_000_000, 250)
addDialog(false)
addNewRoom('dropped', 'local')
addNewRoom('offline', 'ready', true)

if (isThorough) {
  addHolders(2, 'follower', ['dropped', 6_000])
  addLockedPhone('follower')
  addTypedText('leader')
  addTypedText('follower')
  addStalls(20)
  addUpload(10_000_000, 2_000)
  addDialog(true)
  addNewRoom('dropped', 'ready')
  addNewRoom('offline', 'local')
  addNewRoom('offline', 'ready')
  for (const count of [2, 3])
    for (const role of ['leader', 'follower'] as const)
      for (const gap of ['offline', 'dropped'] as const)
        addHolders(count, role, [gap, 1_000], [gap, 4_000], [gap, 6_000])
}

describe('with the four options', () => {
  const reason = whyNoNamespace()
  let app: Project
  beforeAll(async () => {
    app = new Project()
    if (!reason) await buildGapApp(app)
  }, 300_000)
  afterAll(() => app.remove())

  for (const [title, story] of Object.entries(stories))
    it(title, { timeout: 600_000 }, async ({ skip, signal }) => {
      if (reason) skip(reason)
      const args = [
        'scripts/run.mjs',
        'test/package/gaps.closed.ts',
        app.folder,
        app.own('comity'),
        JSON.stringify(story),
      ]
      expect(await runClosed(args, plainEnvironment(), signal)).toBe(0)
    })
})
