/** The first steps in a new app of `comity create --team`. */
import { relative } from 'node:path'
import { expect } from '../desk.js'
import type { Office } from './office.js'
import { createDocument, makeLink, shows, signUp, write } from './people.js'

/** `npm run dev` serves the app's page, and not its data folder. */
export async function hideTheData({ app, data, url, start }: Office): Promise<void> {
  await start('dev')
  expect(await (await fetch(url)).text()).toContain('/@vite/client')
  for (const file of ['key', 'app.sqlite'])
    expect((await fetch(`${url}/${relative(app, data)}/${file}`)).status).toBe(403)
}

/** `npm run dev` runs the whole app, and does not serve its data folder to a user either. */
export async function develop({ app, data, start, open }: Office): Promise<void> {
  await start('dev')
  const ann = await open('ann', '/')
  await signUp(ann, 'Ann')
  await createDocument(ann, 'First steps')
  await write(ann, 'It runs.')
  await shows(ann, 'Saved on the server')
  await ann.goto(await makeLink(ann))
  for (const text of ['View only', 'It runs.']) await shows(ann, text)
  for (const file of ['key', 'app.sqlite'])
    expect((await ann.request.get(`/${relative(app, data)}/${file}`)).status()).toBe(403)
}
