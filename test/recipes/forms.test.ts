import { compileFunction } from 'node:vm'
import { build } from 'esbuild'
import * as React from 'react'
import { compile } from 'svelte/compiler'
import { expect, it, vi } from 'vitest'
import * as vue from 'vue'
import { root } from '../../scripts/tree.js'
import { bind } from '../../src/forms/index.js'
import type { Room } from '../../src/index.js'
import { planWitnessedTrip } from '../../src/mailbox/test-trip.js'
import { render } from '../../src/react/test-render.js'
import { everyNth } from '../thorough.js'
import { codeIn, tableOf } from './blocks.js'
import { formPage, typeInto } from './form-page.js'
import { blockOf, evaluate, itRunsEveryBlock } from './harness.js'

// Only the DOM of jsdom, as in `react.test.ts`.
await vi.hoisted(async () => {
  const { JSDOM } = await import('jsdom')
  const { window } = new JSDOM('', { url: 'http://localhost/' })
  const names = ['window', 'document', 'navigator', 'Node', 'Element', 'Text', 'Comment', 'SVGElement']
  for (const name of [...names, 'HTMLMediaElement']) vi.stubGlobal(name, window[name])
})

const page = 'docs/guide/forms.md'

/** Two browsers with the notes, which have one section. */
async function openNotes() {
  const trip = await planWitnessedTrip()
  const { network, done, until } = trip
  const open = async (yourName: string) => {
    const [tab, document] = [network.page(yourName), formPage()]
    const room = await done(evaluate<Room>(blockOf(page, 'section/'), { join: tab.join, document, yourName }, 'room'))
    const fields = () => [...document.querySelectorAll('textarea')]
    const press = (text: string) =>
      [...document.querySelectorAll('button')].find((one) => one.textContent === text)?.click()
    const listed = () => room.unmerged.current.map(({ value }) => value)
    return { tab, document, fields, press, listed, texts: () => fields().map(({ value }) => value) }
  }
  const [ann, ben] = [await open('Ann'), await open('Ben')]
  await network.advance(3_000)
  ann.press('Add a section')
  await until(() => [ann, ben].every(({ fields }) => fields()[0]?.readOnly === false))
  return { ...trip, ann, ben }
}

it('a section has one editor at a time, who alone can remove it, and keeps its field while others come', async () => {
  const { ann, ben, network, until } = await openNotes()
  const [[field], first] = [ann.fields(), Date.now()]
  typeInto(field, 'of Ann')
  await until(() => ben.texts()[0] === 'of Ann')
  expect([ben.fields()[0]?.readOnly, ben.document.querySelector('fieldset')?.dataset['editor']]).toEqual([true, 'Ann'])
  ben.press('Remove')
  await vi.waitUntil(() => Date.now() > first, { interval: 1 })
  ben.press('Add a section')
  await network.advance(500)
  expect([ann.texts(), ann.document.activeElement === field]).toEqual([['of Ann', ''], true])
  typeInto(field, 'of Ann!')
  await network.advance(1)
  ann.press('Remove')
  await network.advance(6_000)
  expect([ann.texts(), ben.texts(), ann.listed()]).toEqual([[''], [''], []])
})

it.each(everyNth([500, 13_000], 2))(
  'both texts stay if a person types %i ms after the editor has locked his phone',
  async (ms) => {
    const { ann, ben, network, until } = await openNotes()
    typeInto(ben.fields()[0], 'Budget')
    await until(() => ann.texts()[0] === 'Budget')
    ben.tab.freeze(16_000)
    await network.advance(ms)
    const waited = await until(() => !ann.fields()[0]?.readOnly)
    typeInto(ann.fields()[0], 'Minutes')
    await network.advance(16_000 - ms - waited)
    const more = ' for the new hall, and its roof'
    typeInto(ben.fields()[0], ben.texts()[0] + more)
    await network.advance(30_000)
    const listed = [...ann.listed(), ...ben.listed()].map((record) => (record as { text: string }).text)
    expect([...ann.texts(), ...listed].sort()).toEqual([`Budget${more}`, 'Minutes'])
    expect(ben.texts()).toEqual(ann.texts())
  },
)

it('a removed section stays removed, and its offline editor is offered the whole of it', async () => {
  const { ann, ben, network, until } = await openNotes()
  network.goOffline('Ben')
  typeInto(ben.fields()[0], 'of Ben')
  ann.press('Remove')
  await network.advance(15_000)
  network.goOnline('Ben')
  await until(() => ben.listed().length > 0)
  await network.advance(3_000)
  expect([ann.texts(), ben.texts(), ben.listed()]).toEqual([[], [], [{ text: 'of Ben' }]])
})

/** Each shows a form with the field `site` by its line of the manual, and resolves with a function that unmounts it. */
const frameworks: Record<string, (line: string, room: Room) => Promise<() => unknown>> = {
  'React 19': (line, room) => showInReact(`return ${line}<input name="site" /></form>`, room),
  'React 18': (line, room) =>
    showInReact(`const form = React.useRef(null)\n${line}\nreturn <form ref={form}><input name="site" /></form>`, room),
  async Vue(line, room) {
    const setUp = compileFunction(line, ['watchEffect', 'form', 'bind', 'room'])
    const app = vue.createApp({
      setup() {
        const form = vue.ref()
        setUp(vue.watchEffect, form, bind, room)
        return () => vue.h('form', { ref: form }, vue.h('input', { name: 'site' }))
      },
    })
    app.mount(document.body.appendChild(document.createElement('div')))
    return () => app.unmount()
  },
  async Svelte(line, room) {
    const source = `<script>let { room, bind } = $props()</script>${line}<input name="site" /></form>`
    const contents = `${compile(source, { name: 'Form' }).js.code}\nexport { mount, unmount } from 'svelte'`
    const options = { bundle: true, write: false, format: 'cjs' } as const
    const { outputFiles } = await build({ ...options, stdin: { contents, resolveDir: root } })
    const module = { exports: {} as typeof import('svelte') & { default: import('svelte').Component<object> } }
    compileFunction(outputFiles[0]?.text ?? '', ['module'])(module)
    const mounted = module.exports.mount(module.exports.default, { target: document.body, props: { room, bind } })
    return () => module.exports.unmount(mounted)
  },
}

async function showInReact(body: string, room: Room): Promise<() => void> {
  const block = { at: page, extension: 'tsx', text: `function Form() {\n${body}\n}` } as const
  const Form = await evaluate<React.FC>(block, { React, useEffect: React.useEffect, bind, room }, 'Form')
  const view = render(React.createElement(Form))
  return () => view.show(null)
}

const lines = tableOf(page, 'React, Vue and Svelte').map(([name = '', code]) => [name, codeIn(code)[0] ?? ''] as const)

it.each(lines)('the line for %s shares a field in both directions, until its unmount', async (name, line) => {
  const { enter, until, done } = await planWitnessedTrip()
  const { room, set, store } = await enter('ann')
  formPage(document)
  const unmount = await frameworks[name]?.(line, room)
  const field = document.querySelector('input')
  await set('report/site', 'Mill Road')
  await until(() => field?.value === 'Mill Road')
  typeInto(field, 'Mill Road 12')
  await until(() => room.locks.observe('report/site').current.holder)
  await unmount?.()
  await until(() => !room.locks.observe('report/site').current.holder, 1_000)
  expect([await store(), (await done(room.locks.query())).held]).toEqual([{ 'report/site': 'Mill Road 12' }, []])
})

itRunsEveryBlock(page, { SharedField: 'test/browser/hook-form.spec.ts runs it' })
