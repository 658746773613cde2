/** examples/notes as its README says: copied, installed with the tarball, tested, and used by two browsers. */

import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { chromium, expect } from '@playwright/test'
import { chromiumArgs, ensureChromium } from '../../scripts/chromium.js'
import { root } from '../../scripts/tree.js'
import { openPages, press, removeAndRestore, shows, writeTogether } from '../browser/notes.js'
import { statusOf } from '../package/bar.js'
import type { Tool } from './table.js'

export const notes: Tool = {
  packages: [],
  prepare: ({ folder }) => cpSync(join(root, 'examples/notes'), folder, { recursive: true }),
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
      await removeAndRestore(people)

      // Of the browsers only Ann's has the first note now, and the mailbox stands in for it.
      await expect(statusOf(ann)).toHaveText('Saved', { timeout: 60_000 })
      await ann.goto('about:blank')
      await ben.goto(link)
      // "Remove" has also taken his name for this note off the browser.
      await press(ben, 'I am Ben')
      await shows(ben, 'Tent and stove')
      expect(people.errors).toEqual([])
    } finally {
      for (const browser of browsers) await browser.close()
    }
  },
}
