import { expect, it } from 'vitest'
import { inviteLink, openRoom } from '../../src/app/index.js'
import { planVisits } from '../../src/app/test-window.js'
import type { Room } from '../../src/index.js'
import { blockOf, evaluate, itRunsEveryBlock } from './harness.js'

const page = 'docs/guide/router.md'

it('the link of an app with a hash router is a route', async () => {
  const { load, done, until } = await planVisits()
  const ann = load('ann')
  const opening = evaluate<Room>(blockOf(page, 'location.hash'), { openRoom }, 'room')
  await until(() => ann.texts('button').includes('Join'))
  ann.type('Your name', 'Ann')
  await ann.press('Join')
  expect(inviteLink(await done(opening))).toMatch(/^https:\/\/app.test\/#\/\?invite=[\da-f]{40}$/)
})

itRunsEveryBlock(page, { BrowserRouter: 'test/package/routers.test.ts runs it with React Router' })
