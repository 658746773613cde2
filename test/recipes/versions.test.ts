import { expect, it } from 'vitest'
import { keepVersions } from '../../src/versions/index.js'
import { planOffice } from '../../src/versions/test-office.js'
import { blockOf, evaluate, itRunsEveryBlock } from './harness.js'

const page = 'docs/reference/versions.md'

it('a deleted key returns, and the undo deletes it again', async () => {
  const { enter, done } = await planOffice()
  const { room, store } = await enter('ann')
  const undo = await done(
    evaluate<() => Promise<string>>(blockOf(page, 'keepVersions'), { keepVersions, room }, 'undo'),
  )
  expect(await store()).toEqual({ day: 'Monday' })
  await done(undo())
  expect(await store()).toEqual({})
})

itRunsEveryBlock(page)
