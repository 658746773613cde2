// @vitest-environment jsdom
/** The entry of `room.unmerged` that a release's `useEdit` has stored (`test/released/record-browser.ts`). */
import { createElement as h } from 'react'
import { expect, it } from 'vitest'
import { browserOf, returnWith } from '../../test/released/stored-browser.js'
import { type EditView, RoomProvider, useEdit } from './index.js'
import { render } from './test-render.js'

it.each(['0.13.0'])('[S18][N5] an entry of %s is unsent work until an edit has saved its text', async (release) => {
  const { draft } = browserOf(release)
  const { room, saving, until, done, store } = await returnWith(draft)
  const text = 'Note: Do not send the invoice'
  await until(() => saving.current.error?.code === 'conflict')
  expect([saving.current.state, room.unmerged.current]).toEqual([
    'local',
    [{ id: draft.unmerged[0]?.id, kind: 'key', key: 'note', value: text, reason: 'changed' }],
  ])

  const field = {} as EditView<string>
  const Field = () => void Object.assign(field, useEdit<string>('note', { initial: '' }))
  render(h(RoomProvider, { room }, h(Field)))
  await until(() => field.isLoaded)
  field.set(text)
  await done(field.finish())
  await until(() => saving.current.state === 'saved')
  expect([await store(), room.unmerged.current]).toEqual([{ note: text }, []])
})
