/** Photos that are still on their way when the user leaves their document. */
import type { Route } from '@playwright/test'
import { expect } from '../desk.js'
import type { Office } from './office.js'
import { createDocument, follow, pastePhotos, press, shows, showsPhotos, signUp } from './people.js'

export async function leaveDuringUploads({ start, open }: Office): Promise<void> {
  await start()
  const ann = await open('ann', '/')
  await ann.setViewportSize({ width: 390, height: 800 })
  await signUp(ann, 'Ann')
  await createDocument(ann, 'Roof')
  const held: Route[] = []
  await ann.route('**/photos', (route) => (held.push(route) > 1 ? route.continue() : undefined))
  const warnsOfClosing = () => ann.evaluate(() => !dispatchEvent(new Event('beforeunload', { cancelable: true })))
  await pastePhotos(ann, 4)
  await shows(ann, 'Saving…')
  await follow(ann, 'My documents')
  await shows(ann, 'Uploading photos')
  expect(await warnsOfClosing()).toBe(true)

  await expect.poll(() => held).toHaveLength(1)
  await held[0]?.abort()

  await shows(ann, '0.jpg was not added')
  await expect(ann.getByText('Uploading photos')).toBeHidden()
  await follow(ann, 'Roof')
  await showsPhotos(ann, 3)
  await shows(ann, 'Saved on the server')
  expect(await warnsOfClosing()).toBe(false)
  await press(ann, 'Dismiss')
  await expect(ann.getByRole('alert')).toBeHidden()

  // A draft after a reload gives the heading its widest buttons.
  const heading = ann.getByRole('heading', { name: 'Summary' })
  const oneLine = (await heading.boundingBox())?.height
  await press(ann, 'Lock and edit')
  await ann.getByLabel('Summary').fill('A draft')
  await ann.reload()
  await shows(ann, 'Cancel')
  expect((await heading.boundingBox())?.height).toBe(oneLine)
}
