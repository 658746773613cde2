import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { root } from '../../scripts/tree.js'
import { scriptTag } from '../browser/pages-app.js'

const read = (file: string) => readFileSync(join(root, file), 'utf8')
const blockOf = (language: string) =>
  read('docs/guide/server-pages.md').split(`\`\`\`${language}\n`)[1]?.split('```')[0]

it('has the script tag and the check that the browser tests run', () => {
  expect(blockOf('html')).toContain(scriptTag)
  expect(read('examples/django/crm/templates/admin/base_site.html')).toContain(scriptTag)
  expect(read('examples/django/crm/digest.py').replace(/^""".*\n\n/, '')).toBe(blockOf('python'))
})
