/** A React field on `useEdit`. Enter sends its text to the key `sent`, and deletes the field's key. */
import { type ChangeEvent, createElement as h, type KeyboardEvent, type ReactNode } from 'react'
import { createRoot } from 'react-dom/client'
import { RoomProvider, useEdit, useRoom } from '../../../src/react/index.js'

function Field(): ReactNode {
  const { store } = useRoom()
  const { value, set, finish, isLoaded, draft } = useEdit<string>('text', { initial: '' })
  const send = () => store.transact({ then: [{ set: 'sent', value }, { delete: 'text' }] })
  const input = h('input', {
    value,
    disabled: !isLoaded,
    onChange: ({ target }: ChangeEvent<HTMLInputElement>) => set(target.value),
    onKeyDown: ({ key }: KeyboardEvent) => key === 'Enter' && send(),
    onBlur: finish,
  })
  return h('p', null, input, h('output', null, draft))
}

const root = createRoot(document.body.appendChild(document.createElement('main')))
root.render(h(RoomProvider, { name: 'field' }, h(Field)))
