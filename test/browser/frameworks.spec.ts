import { join } from 'node:path'
import { build } from 'esbuild'
import { compile } from 'svelte/compiler'
import { root } from '../../scripts/tree.js'
import { blockOf } from '../recipes/blocks.js'
import { expect, openTab, test } from './kit.js'

const svelte = `<script>
  import { SvelteSet } from 'svelte/reactivity'
  const { room, asStore } = $props()
  const source = room.store.observe('title')
  const title = asStore(source)
  let found = $state()
  $effect(() => source.subscribe((now) => { found = now }))
  const draft = $state({ tags: new SvelteSet(['a']) })
  room.store.set('draft', draft)
</script>{$title?.value} {$source?.value} {found?.value}`

const main = `
  import { mount, unmount } from 'svelte'
  import { mountReact, mountVue } from './frameworks.js'
  const { room, comity: { asStore } } = window.kit
  const target = () => document.body.appendChild(document.createElement('output'))
  const component = mount(Title, { target: target(), props: { room, asStore } })
  const ends = [() => unmount(component), mountReact(room, target()), mountVue(room, target())]
  window.unmountAll = () => Promise.all(ends.map((end) => end()))`

test('components of Svelte, React and Vue follow a key, and unsubscribe when they unmount', async ({ meet }) => {
  const tab = await (await meet('one browser')).open()
  const { page } = tab
  const errors: string[] = []
  page.on('pageerror', ({ message }) => errors.push(message))
  const contents = compile(svelte, { name: 'Title' }).js.code + main
  const { outputFiles } = await build({
    stdin: { contents, resolveDir: join(root, 'test/browser/pages') },
    bundle: true,
    write: false,
  })
  await tab.set('title', 'a')
  await page.addScriptTag({ content: outputFiles[0]?.text ?? '' })
  await expect(page.locator('output')).toHaveText(['a a a', 'a a', 'a'])
  await tab.set('title', 'b')
  await expect(page.locator('output')).toHaveText(['b b b', 'b b', 'b'])
  expect(await page.evaluate(`kit.room.store.get('draft').then(({ value }) => [...value.tags])`)).toEqual(['a'])
  const watched = `[kit.room.store.observe('title').isWatched, kit.room.store.observeAll('ti').isWatched]`
  expect(await page.evaluate(watched)).toEqual([true, true])
  await page.evaluate('unmountAll()')
  expect(await page.evaluate(watched)).toEqual([false, false])
  expect(errors).toEqual([])
})

const inline = `
  import { createElement } from 'react'
  import { createRoot } from 'react-dom/client'
  import { useObservable } from '../../../src/react/observable.js'
  import { replicate } from '../../../src/reducer/index.js'
  const { room } = window.kit
  const Sum = () => useObservable(replicate(room, 'sum', { initial: 0, reduce: (sum, more) => sum + more }))
  createRoot(document.body.appendChild(document.createElement('output'))).render(createElement(Sum))`

test('replicate() with an inline reduce in a component of React names the remedy on the console', async ({ meet }) => {
  const { page } = await (await meet('one browser')).open()
  const { outputFiles } = await build({
    stdin: { contents: inline, resolveDir: join(root, 'test/browser/pages') },
    bundle: true,
    write: false,
  })
  const told = page.waitForEvent('console', (message) => message.type() === 'error')
  await page.addScriptTag({ content: outputFiles[0]?.text ?? '' })
  expect((await told).text()).toMatch(/GameError.*Define reduce outside the component/)
})

const svelteBoard = `<script>
  import { onDestroy } from 'svelte'
  const { room, asStore } = $props()
  const order = asStore(room.store.observe('order'))
  const cards = asStore(room.store.observeAll('card/'))
  onDestroy(() => {
    room.store.update('closed', (count = 0) => count + 1)
    room.leave()
  })
</script>{#each $order?.value ?? [] as key}{$cards.get(key).value}{/each}`

const boards = `
  import { mount, unmount } from 'svelte'
  import { createApp, onUnmounted } from 'vue'
  ${blockOf('docs/guide/react.md', 'shallowRef').text.replace(/const title.*/, '')}
  const { room: { name }, comity: { asStore, join } } = window.kit
  const target = () => document.body.appendChild(document.createElement('output'))
  Promise.all([join(name), join(name)]).then(([room, ofSvelte]) => {
    const component = mount(Board, { target: target(), props: { room: ofSvelte, asStore } })
    const app = createApp({ setup() {
      const order = useObservable(() => room.store.observe('order'))
      const cards = useObservable(() => room.store.observeAll('card/'))
      onUnmounted(() => {
        room.store.update('closed', (count = 0) => count + 1)
        room.leave()
      })
      return () => order.value?.value.map((key) => cards.value.get(key).value).join('')
    } })
    app.mount(target())
    window.unmountAll = () => [unmount(component), app.unmount()]
  })`

test("the guide's recipes for Svelte and Vue draw whole transactions, and an unmount loses no update", async ({
  meet,
}) => {
  const tab = await (await meet('one browser')).open()
  const { page } = tab
  const errors: string[] = []
  page.on('pageerror', ({ message }) => errors.push(message))
  const contents = compile(svelteBoard, { name: 'Board' }).js.code + boards
  const { outputFiles } = await build({
    stdin: { contents, loader: 'ts', resolveDir: root },
    bundle: true,
    write: false,
  })
  await page.addScriptTag({ content: outputFiles[0]?.text ?? '' })
  await expect(page.locator('output')).toHaveCount(2)
  for (let n = 1; n <= 10; n++) {
    const then = [{ delete: `card/${n - 1}` }, { set: `card/${n}`, value: n }, { set: 'order', value: [`card/${n}`] }]
    await page.evaluate(`kit.room.store.transact(${JSON.stringify({ then })})`)
    await expect(page.locator('output')).toHaveText([`${n}`, `${n}`])
  }
  await page.evaluate('unmountAll()')
  await expect.poll(() => page.evaluate(`kit.room.store.get('closed')`)).toMatchObject({ value: 2 })
  expect(errors).toEqual([])
})

test("a field on useEdit goes on after Enter, and keeps each letter beside another tab's write", async ({
  context,
}) => {
  const [ben, { page }] = [await openTab(context), await openTab(context)]
  await ben.join('field')
  await page.addScriptTag({ type: 'module', url: '/test/browser/pages/field.ts' })
  const input = page.locator('input')
  await input.click()
  await page.keyboard.type('one\ntwo\nthree')
  await expect.poll(() => Promise.all([ben.get('sent'), ben.get('text')])).toEqual(['two', 'three'])
  await input.blur()

  // The dialog halts the page in its first letter, so that it has not heard of Ben's write.
  await page.evaluate(() => addEventListener('input', () => alert(), { capture: true, once: true }))
  page.once('dialog', (dialog) => ben.set('text', 'of Ben').then(() => dialog.accept()))
  await input.press('End')
  const letters = 'abcdefghijklmnopqrstuvwxyz'
  await page.keyboard.type(letters, { delay: 20 })
  await input.blur()
  await expect(page.locator('output')).toHaveText(`three${letters}`)
  await expect(input).toHaveValue('of Ben')
  expect(await ben.get('text')).toBe('of Ben')
})
