/** `comity create --team` from the installed package, with the app's packages from npm. */
import { join, relative } from 'node:path'
import process from 'node:process'
import { expect } from '../desk.js'
import type { Tool } from '../table.js'
import { inOffice, type Office } from './office.js'
import { createDocument, makeLink, shows, signUp, write } from './people.js'
import { refuseBadInput } from './refusals.js'
import { liveThroughAWeek, loseTheMajority } from './story.js'

export const teamStarter: Tool = {
  packages: [],
  async check(project) {
    const app = join(project.folder, 'team')
    // If npm has to compile SQLite, optimizing it takes minutes.
    process.env['CFLAGS'] ??= '-O0'
    await project.run(project.own('comity'), 'create', 'team', '--team')
    await inOffice(app, develop)
    await project.run('npm', '--prefix', app, 'run', 'build')
    await project.run('npm', '--prefix', app, 'prune', '--omit=dev', '--no-audit')
    for (const story of [liveThroughAWeek, loseTheMajority, refuseBadInput]) await inOffice(app, story)
  },
}

/** `npm run dev` runs the whole app, and does not serve its data folder. */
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
