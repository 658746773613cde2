/** examples/notes as its README says: copied, installed with the tarball, tested, and used by two browsers. */

import { join } from 'node:path'
import { chromium, expect } from '@playwright/test'
import { chromiumArgs, ensureChromium } from '../../scripts/chromium.js'
import { root } from '../../scripts/tree.js'
import { copyTree } from '../../src/command/trees.js'
import { logOutAndRestore, openPages, shows, writeTogether } from '../browser/notes.js'
import type { Tool } from './table.js'

export const notes: Tool = {
  packages: [],
  prepare: ({ folder }) => copyTree(join(root, 'examples/notes'), folder),
  async check(project) {
    await project.run('npm', 'test')
    await project.run('npm', 'run', 'build')
    const url = await project.viteDev(project.own('vite'))
    const launch = () => chromium.launch({ executablePath: ensureChromium().path, args: [...chromiumArgs] })
    const browsers = [await launch(), await launch()] as const
    try {
      const people = await openPages(...browsers)
      const { ann, ben } = people
      const link = await writeTogether(people, url)
      await logOutAndRestore(people)

      // Only Ann has the first note now.
      await ann.goto('about:blank')
      await ben.goto(link)
      await shows(ben, 'Waiting for a person who has this note')
      await ann.goto(link)
      for (const page of [ann, ben]) await shows(page, 'Tent and stove')
      await expect(ben.getByText('Waiting for a person')).toBeHidden({ timeout: 60_000 })
      expect(people.errors).toEqual([])
    } finally {
      for (const browser of browsers) await browser.close()
    }
  },
}
