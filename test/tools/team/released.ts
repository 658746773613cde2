/** The data folder of a release, as `test/released/record-team.ts` has recorded it, opens whole. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { root } from '../../../scripts/tree.js'
import { expect } from '../desk.js'
import type { Office } from './office.js'
import { field, follow, logIn, press, saveSummary, shows, showsPhotos } from './people.js'
import { expectPictureAlone } from './photo.js'

export async function openReleasedData(
  { app, data, start, open }: Office,
  release: '0.7.0' | '0.8.0' | '0.9.0',
): Promise<void> {
  const recording = gunzipSync(readFileSync(join(root, `test/released/team-${release}.json.gz`)))
  const { link, files }: { link: string; files: Record<string, string> } = JSON.parse(String(recording))
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(data, name)), { recursive: true })
    writeFileSync(join(data, name), content, 'hex')
  }
  await start()
  const page = await open('ann', `/${link}`)
  for (const text of ['The text of the report', 'The summary of the report']) await shows(page, text)
  const [photo = ''] = await showsPhotos(page, 1)
  await expectPictureAlone(app, await (await page.request.get(photo)).body())

  await page.goto('/')
  await logIn(page, 'Ann')
  await follow(page, 'Accounts')
  await shows(page, 'bob@example.org')
  for (const title of ['Never opened', 'Report']) {
    await follow(page, 'My documents')
    await follow(page, title)
    await press(page, 'Lock and edit')
    await saveSummary(page, 'After the update')
    await shows(page, 'Saved on the server')
  }
  await follow(page, 'My documents')
  const { documents, ended } = await (await page.request.get('/api/account')).json()
  expect([documents.length, ended.length]).toEqual([3, release === '0.7.0' ? 0 : 1])
  await press(page, 'Log out')

  if (release !== '0.7.0') {
    await logIn(page, 'Cy')
    await shows(page, 'This account is suspended')
  }
  await logIn(page, 'Bob')
  await expect(page.getByRole('link')).toHaveText([/Meeting/])
  await follow(page, 'Meeting')
  await shows(page, 'The text of the meeting')
  await press(page, 'Lock and edit')
  // Since 0.8.0 only the server votes.
  if (release === '0.7.0') await press(page, 'Go on without the absent devices')
  await expect(field(page, 'Summary')).toHaveValue('The summary of the meeting')
  await saveSummary(page, 'After the update')
  await shows(page, 'Saved on the server')
}
