/** Short gaps in the line, with the installed package and the README's four options. `gaps.closed.ts` runs each story. */

import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { runClosed, whyNoNamespace } from '../../scripts/namespace.js'
import { resolveFlag } from '../../scripts/tree.js'
import { isThorough } from '../thorough.js'
import { Project, plainEnvironment } from '../tools/project.js'
import { buildGapApp } from './gap-app.js'
import type { Gap, Role, Story } from './gap-stories.js'
import { comityOf } from './offline-starter.js'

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

addHolders(3, 'follower', ['offline', 1_000], ['dropped', 4_000])

if (isThorough) {
  stories['[X10] Ann does not win the seat that Ben has saved during her confirm()'] = { kind: 'dialog' }
  addHolders(2, 'leader', ['dropped', 6_000])
  addLockedPhone('leader')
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
      const args = [resolveFlag, 'test/package/gaps.closed.ts', app.folder, comityOf(app), JSON.stringify(story)]
      expect(await runClosed(args, plainEnvironment(), signal)).toBe(0)
    })
})
