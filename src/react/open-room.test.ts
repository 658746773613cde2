// @vitest-environment jsdom
/** `test/package/routers.test.ts` runs the hook with real rooms and React Router. */
import { Activity, createElement as h, type ReactNode, useEffect } from 'react'
import { hydrateRoot } from 'react-dom/client'
import { renderToString } from 'react-dom/server'
import { expect, it, onTestFinished, vi } from 'vitest'
import { roomsOf } from '../app/index.js'
import { useObservable, useOpenRoom } from './index.js'
import { eventually, render } from './test-render.js'

interface Options {
  user?: string
  bar?: Element
  onWaiting?: () => void
  signal?: AbortSignal
}

/** Rooms that open when the test says so. `log` has each call. */
function planRooms() {
  const log: string[] = []
  const settle = new Map<string, (error?: Error) => void>()
  const rooms = {
    open: (invite: string, { signal, user }: Options = {}) =>
      new Promise<{ invite: string; leave(): Promise<void> }>((resolve, reject) => {
        log.push(`open ${invite}${user ? ` as ${user}` : ''}`)
        const leave = async () => void log.push(`leave ${invite}`)
        settle.set(invite, (error) => (error ? reject(error) : resolve({ invite, leave })))
        signal?.addEventListener('abort', () => {
          log.push(`abort ${invite}`)
          reject(signal.reason)
        })
      }),
  }
  const rendered: string[] = []
  function Child(): ReactNode {
    useEffect(() => () => void log.push('child ends'), [])
    return null
  }
  function Page({ invite, options }: { invite: string | undefined; options?: Options }): ReactNode {
    const { room, error } = useOpenRoom(rooms, invite, options)
    rendered.push(`${invite}: ${room?.invite}`)
    return [room?.invite ?? error?.message ?? 'opening', room?.invite === 'parent' && h(Child, { key: 0 })]
  }
  const answer = (invite: string, error?: Error) =>
    eventually(() => (settle.get(invite) ?? expect.fail(`${invite} is not opening`))(error)).then(() =>
      settle.delete(invite),
    )
  return {
    log,
    rendered,
    answer,
    page: (invite?: string, options?: Options) => h(Page, { invite, ...(options && { options }) }),
  }
}

it('opens once under StrictMode, and never shows the room of an earlier invite', async () => {
  const { log, rendered, answer, page } = planRooms()
  const view = render(page('a'))
  await answer('a')
  await view.until('a')
  view.show(page('b'))
  await answer('b')
  await view.until('b')
  view.show(page())
  await eventually(() => expect(log).toEqual(['open a', 'abort a', 'leave a', 'open b', 'abort b', 'leave b']))
  expect(rendered).not.toContain('b: a')
  expect(view.element.textContent).toBe('opening')
})

it('aborts a room that is still opening, and leaves one that opens just as the page goes', async () => {
  const { log, answer, page } = planRooms()
  const view = render(page('a'))
  await eventually(() => expect(log).toEqual(['open a']))
  view.show(page('b'))
  await eventually(() => expect(log).toContain('open b'))
  void answer('b')
  view.show(null)
  await eventually(() => expect(log).toEqual(['open a', 'abort a', 'open b', 'abort b', 'leave b']))
})

it('leaves after the clean-ups of its children', async () => {
  const { log, answer, page } = planRooms()
  const view = render(page('parent'))
  await answer('parent')
  await view.until('parent')
  view.show(null)
  await eventually(() => expect(log.slice(-2)).toEqual(['child ends', 'leave parent']))
})

it('opens again for another content of its options, and not for a new object or function', async () => {
  const { log, answer, page } = planRooms()
  const view = render(page('a', { user: 'ann', bar: document.body, onWaiting() {} }))
  await answer('a')
  await view.until('a')
  view.show(page('a', { user: 'ann', bar: document.body, onWaiting() {} }))
  expect(view.element.textContent).toBe('a')
  view.show(page('a', { user: 'ben', bar: view.element }))
  await eventually(() => expect(log).toEqual(['open a as ann', 'abort a', 'leave a', 'open a as ben']))
})

it('does not come back from a hidden Activity with a room that was left', async () => {
  const { log, answer, page } = planRooms()
  const within = (mode: 'visible' | 'hidden') => h(Activity, { mode, children: page('a') })
  const view = render(within('visible'))
  await answer('a')
  await view.until('a')
  view.show(within('hidden'))
  await eventually(() => expect(log).toContain('leave a'))
  view.show(within('visible'))
  await view.until('opening')
  await answer('a')
  await view.until('a')
})

it('returns why a room has not opened, and throws for a wrong argument', async () => {
  const { answer, page } = planRooms()
  const view = render(page('a'))
  await answer('a', new Error('cut off'))
  await view.until('cut off')
  view.show(page('b'))
  await answer('b', new TypeError('options.server'))
  await view.until('TypeError: options.server')
  await render(page('c', { signal: AbortSignal.abort() })).until(/^TypeError: options.signal: /)
  const Wrong = () => useOpenRoom('boards' as never, 'a').error?.message
  await render(h(Wrong)).until(/^TypeError: useOpenRoom: expected the result of roomsOf/)
})

it("hydrates a server's page although the browser's list has loaded already", async () => {
  const rooms = roomsOf('boards', { link: (invite) => `/board#${invite}`, server: false })
  const List = () => `${useObservable(rooms, ({ length }) => length)} boards`
  const element = Object.assign(document.createElement('div'), { innerHTML: renderToString(h(List)) })
  await rooms.create()
  await eventually(() => expect(rooms.current).toHaveLength(1))
  const onRecoverableError = vi.fn()
  const root = hydrateRoot(element, h(List), { onRecoverableError })
  onTestFinished(() => root.unmount())
  await eventually(() => expect(element.textContent).toBe('1 boards'))
  expect(onRecoverableError).not.toHaveBeenCalled()
})
