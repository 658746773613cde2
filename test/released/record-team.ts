/**
 * Records the data folder of a team's app, for `test/tools/team/released.ts`. APP is a built app of that release, in
 * which `sharp` is installed: `node --import ./scripts/resolve.ts test/released/record-team.ts APP RELEASE`.
 */
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import process from 'node:process'
import { gzipSync } from 'node:zlib'
import { root } from '../../scripts/tree.js'
import { expect } from '../tools/desk.js'
import { inOffice } from '../tools/team/office.js'
import {
  createDocument,
  follow,
  invite,
  makeLink,
  press,
  saveSummary,
  shows,
  showsPhotos,
  signUp,
  write,
} from '../tools/team/people.js'
import { phonePhoto } from '../tools/team/photo.js'

const [folder, release] = process.argv.slice(2)
if (!folder || !release) throw new TypeError('expected the folder of an app, and its release')

await inOffice(resolve(folder), async ({ app, data, start, stop, open }) => {
  await start()
  const ann = await open('ann', '/')
  await signUp(ann, 'Ann')
  await ann.request.post('/api/documents', { data: { title: 'Never opened' } })
  await createDocument(ann, 'Report')
  const link = new URL(await makeLink(ann)).hash
  await write(ann, 'The text of the report')
  await ann.setInputFiles('[type=file]', { name: 'roof.jpg', mimeType: 'image/jpeg', buffer: await phonePhoto(app) })
  await showsPhotos(ann, 1)
  const bob = await open('bob', await invite(ann))
  await signUp(bob, 'Bob')
  await press(bob, 'Lock and edit')
  await saveSummary(bob, 'The summary of the report')
  await press(ann, 'Remove Bob')
  await expect(ann.getByText('bob@example.org')).toBeHidden()

  await createDocument(ann, 'Deleted')
  await signUp(await open('cy', await invite(ann)), 'Cy')
  await press(ann, 'Delete')
  await shows(ann, 'This document was deleted')
  await follow(ann, 'My documents')
  await follow(ann, 'Accounts')
  await press(ann.getByRole('group', { name: 'Cy', exact: true }), 'Suspend')
  await shows(ann, 'Cy is suspended.')

  // The server and both members of this document vanish at once.
  await createDocument(ann, 'Meeting')
  await bob.goto(await invite(ann))
  await press(bob, 'Join the document')
  await press(bob, 'Lock and edit')
  await saveSummary(bob, 'The summary of the meeting')
  await write(bob, 'The text of the meeting')
  await shows(bob, 'Saved on the server')
  await stop('SIGKILL')

  const names = readdirSync(data, { recursive: true, encoding: 'utf8' }).filter(
    (name) => statSync(join(data, name)).isFile() && !/lock|-shm$/.test(name),
  )
  const files = Object.fromEntries(names.map((name) => [name, readFileSync(join(data, name), 'hex')]))
  writeFileSync(join(root, `test/released/team-${release}.json.gz`), gzipSync(JSON.stringify({ link, files })))
})
