import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { compileFunction } from 'node:vm'
import { build } from 'esbuild'
import * as React from 'react'
import { compile } from 'svelte/compiler'
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import * as vue from 'vue'
import { root } from '../../scripts/tree.js'
import { serveGuests } from '../../src/guests/index.js'
import * as comity from '../../src/index.js'
import * as hooks from '../../src/react/index.js'
import { eventually, render, type View } from '../../src/react/test-render.js'
import { replicate } from '../../src/reducer/index.js'
import type { TestNetwork } from '../../src/testing/index.js'
import { createRepeatingNetwork } from '../../src/testing/test-repeating.js'
import { formPage, typeInto as type } from './form-page.js'
import { blockOf, evaluate, guideOptions, guideRoom, itRunsEveryBlock } from './harness.js'

// Only the DOM of jsdom: as an environment it also replaces `URL` and `Uint8Array`, which esbuild and the harness need.
await vi.hoisted(async () => {
  const { JSDOM } = await import('jsdom')
  const { window } = new JSDOM('', { url: 'http://localhost/' })
  const names = ['window', 'document', 'navigator', 'Node', 'Element', 'Text', 'Comment', 'HTMLInputElement']
  for (const name of [...names, 'HTMLMediaElement']) vi.stubGlobal(name, window[name])
})

const manual = ['docs/guide/react.md', 'docs/reference/react.md']
let network: TestNetwork
let own: comity.Room
let other: comity.Room

beforeEach(async () => {
  formPage(document)
  network = createRepeatingNetwork()
  const mine = network.page()
  mine.install()
  other = await network.page().join(guideRoom, guideOptions)
  own = await mine.join(guideRoom, guideOptions)
})
afterEach(() => network.close())

function component(name: string): Promise<React.FC<Record<string, unknown>>> {
  const page = { createRoot: () => ({ render() {} }), openRoom: () => own }
  return evaluate(blockOf(manual, `function ${name}(`), { ...page, ...hooks, React, useState: React.useState }, name)
}

function renderIn(room: comity.Room, node: React.ReactNode): View {
  return render(React.createElement(hooks.RoomProvider, { room }, node))
}

it('the agenda has one editor at a time, and counts each like', async () => {
  const drawn = vi.fn()
  await evaluate(blockOf(manual, 'function Agenda('), { ...hooks, React, createRoot: () => ({ render: drawn }) })
  const mine = render(drawn.mock.lastCall?.[0])
  await mine.until(/Likes: 0/)
  const theirs = renderIn(
    await network.page().join(guideRoom, guideOptions),
    React.createElement(await component('Agenda')),
  )
  const [field, theirField] = [mine, theirs].map(({ element }) => element.querySelector('input'))
  await network.settle()
  await eventually(() => expect(field?.readOnly).toBe(false))
  type(field, 'mine')
  expect(field?.value).toBe('mine')
  await eventually(() => expect([theirField?.value, theirField?.readOnly]).toEqual(['mine', true]))
  await eventually(() => expect(theirField?.dataset['editor']).toBe('Ann'))
  field?.blur()
  await eventually(() => expect(theirField?.readOnly).toBe(false))
  for (const { element } of [mine, theirs]) {
    await eventually(() => expect(element.querySelector(':disabled')).toBeNull())
    for (const button of element.querySelectorAll('button')) button.click()
  }
  for (const { until } of [mine, theirs]) await until(/Likes: 2$/)
})

it('the shopping list gets an item, and its tick reaches the other page', async () => {
  const list = React.createElement(await component('Shopping'))
  const [mine, theirs] = [renderIn(own, list), renderIn(other, list)]
  await mine.until('Add milk')
  mine.element.querySelector('button')?.click()
  await theirs.until('milkAdd milk')
  theirs.element.querySelector('input')?.click()
  await eventually(() => expect(mine.element.querySelector('input')?.checked).toBe(true))
})

it('the ready check waits for a person who enters after the first click, and counts the click of an unmounted page', async () => {
  const finish = React.createElement(await component('Finish'))
  const finishOf = ({ element }: View) => element.querySelector('button')
  const [first, second] = [renderIn(own, finish), renderIn(other, finish)]
  for (const view of [first, second]) await eventually(() => expect(finishOf(view)?.disabled).toBe(false))
  finishOf(first)?.click()
  await eventually(() => expect(finishOf(first)?.disabled).toBe(true))
  const late = renderIn(await network.page().join(guideRoom, guideOptions), finish)
  await eventually(() => expect(finishOf(late)?.disabled).toBe(false))
  first.show(null)
  finishOf(second)?.click()
  await eventually(() => expect(finishOf(second)?.disabled).toBe(true))
  const view = other.barrier('item', { parties: 2 }).observe()
  const states = () => view.current.parties.map(({ state }) => state).sort()
  await view.loaded
  await eventually(() => expect(states()).toEqual(['arrived', 'arrived', 'due']))
  finishOf(late)?.click()
  await late.until(/item 2$/)
  expect(view.current.last?.arrived).toContain(own.user)
})

it('the ready check shows an offline click as pending, and counts it when the page is back', async () => {
  const finish = React.createElement(await component('Finish'))
  const phone = await network.page('phone').join(guideRoom, guideOptions)
  const [mine, theirs] = [renderIn(phone, finish), renderIn(other, finish)]
  const finishOf = ({ element }: View) => element.querySelector('button')
  for (const view of [mine, theirs]) await eventually(() => expect(finishOf(view)?.disabled).toBe(false))
  network.goOffline('phone')
  await network.advance(4_000)
  finishOf(mine)?.click()
  await network.advance(1_000)
  await mine.until(/item 1Sending…$/)
  expect(finishOf(mine)?.disabled).toBe(true)
  network.goOnline('phone')
  await network.advance(10_000)
  finishOf(theirs)?.click()
  for (const { until } of [mine, theirs]) await until(/item 2$/)
})

it('an offline text of the agenda that has collided is listed for the bar', async () => {
  const phone = await network.page('phone').join(guideRoom, guideOptions)
  const { element } = renderIn(phone, React.createElement(await component('Agenda')))
  const field = () => element.querySelector('input')
  await network.settle()
  await eventually(() => expect(field()?.readOnly).toBe(false))
  network.goOffline('phone')
  await network.advance(4_000)
  type(field(), 'mine')
  await network.advance(2_000)
  field()?.blur()
  await other.store.set('title', 'theirs')
  network.goOnline('phone')
  await network.advance(8_000)
  await eventually(() => expect(phone.unmerged.current).toMatchObject([{ key: 'title', value: 'mine' }]))
  await eventually(() => expect(field()?.value).toBe('theirs'))
})

it("a guest's board follows the title, and says when it is not live or has ended", async () => {
  const room = await network.page().join('board', { secret: await comity.createSecret('board') })
  const serve = () => {
    const guests = serveGuests(room)
    guests.share('title', room.variable('title'))
    return guests
  }
  const guests = serve()
  const ticket = await guests.invite()
  const visiting = await network.page().visit(ticket, { onWaiting: () => {}, onError: () => {} })
  const { until } = render(React.createElement(await component('Board'), { visiting }))

  room.variable('title').set('Minutes')
  await until('Minutes')
  guests.close()
  await until('Minutes (not live)')
  await serve().revoke(ticket)
  await until('This link has ended.')
})

it('a paragraph is locked for the other page, and can be taken again after a loss', async () => {
  const Paragraph = await component('Paragraph')
  const theirs = renderIn(other, React.createElement(Paragraph, { id: '1', isEditing: false }))
  const mine = renderIn(own, React.createElement(Paragraph, { id: '1', isEditing: true }))
  await Promise.all([mine.until('You are editing'), theirs.until('Locked')])
  await other.locks.request('paragraph/1', { steal: true }, () => mine.until(/was lost/))
  await theirs.until('Free')
  mine.element.querySelector('button')?.click()
  await mine.until('You are editing')
})

it('the seat goes to the next page when the first is unmounted', async () => {
  const seat = React.createElement(await component('Seat'))
  const mine = renderIn(own, seat)
  await mine.until('You have the seat')
  const theirs = renderIn(other, seat)
  await network.settle()
  await theirs.until('Waiting for the seat')
  mine.show(null)
  await theirs.until('You have the seat')
})

it('both pages take from the same sticks, until a later version opens them', async () => {
  const logged = vi.spyOn(console, 'error').mockImplementation(() => {})
  onTestFinished(() => logged.mockRestore())
  const showError = vi.fn()
  const sticks = React.createElement(await component('Sticks'), { showError })
  const [mine, theirs] = [renderIn(own, sticks), renderIn(other, sticks)]
  await mine.until('Take 3 of 21')
  mine.element.querySelector('button')?.click()
  await Promise.all([mine.until('Take 3 of 18'), theirs.until('Take 3 of 18')])
  replicate(await network.page().join(guideRoom, guideOptions), 'sticks', {
    version: 1,
    initial: 21,
    reduce: (left: number) => left,
  })
  await mine.until(/Reload the page/)
  expect(showError).not.toHaveBeenCalled()
})

it('two clicks on the same sticks take from them once', async () => {
  const showError = vi.fn()
  const sticks = React.createElement(await component('Sticks'), { showError })
  const views = [renderIn(own, sticks), renderIn(other, sticks)]
  for (const { until } of views) await until('Take 3 of 21')
  for (const { element } of views) element.querySelector('button')?.click()
  await eventually(() => expect(showError).toHaveBeenCalledOnce())
  for (const { until } of views) await until('Take 3 of 18')
})

it("Vue's composable follows a changing source, and ends with its scope", async () => {
  const props = vue.reactive({ name: 'a' })
  const scope = vue.effectScope()
  const given = { shallowRef: vue.shallowRef, watch: vue.watch, room: own, props }
  const title = await scope.run(() => evaluate<vue.Ref<string>>(blockOf(manual, 'shallowRef'), given, 'title'))
  await Promise.all([other.variable('a').set('first'), other.variable('b').set('second')])
  await eventually(() => expect(title?.value).toBe('first'))
  props.name = 'b'
  await eventually(() => expect(title?.value).toBe('second'))
  scope.stop()
  await other.variable('b').set('later')
  await network.settle()
  expect(title?.value).toBe('second')
})

it("Svelte's component shares its likes in both directions", async () => {
  const [, source = ''] = /```svelte\r?\n(.*?)```/s.exec(readFileSync(join(root, 'docs/guide/react.md'), 'utf8')) ?? []
  const { code } = compile(source, { name: 'Title' }).js
  const { outputFiles } = await build({
    stdin: { contents: `${code}\nexport { mount, unmount } from 'svelte'`, resolveDir: root },
    bundle: true,
    write: false,
    format: 'cjs',
    external: ['comity'],
  })
  const module = { exports: {} as typeof import('svelte') & { default: import('svelte').Component<object> } }
  compileFunction(outputFiles[0]?.text ?? '', ['module', 'require'])(module, () => comity)
  const target = document.body.appendChild(document.createElement('div'))
  const mounted = module.exports.mount(module.exports.default, { target, props: { room: own, name: 'likes' } })
  await other.store.set('likes', 4)
  await eventually(() => expect(target.textContent).toContain('Likes: 4'))
  target.querySelector('button')?.click()
  await eventually(async () => expect((await other.store.get('likes'))?.value).toBe(5))
  expect(target.textContent).toContain('Ready')
  await own.leave()
  await eventually(() => expect(target.textContent).toContain('Not ready'))
  await module.exports.unmount(mounted)
})

itRunsEveryBlock(manual, { 'interface Register': 'it has only types' })
