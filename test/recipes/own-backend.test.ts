/** The guide's steps, one after the other. `test/browser/customers.spec.ts` has them in Chromium. */
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as React from 'react'
import { useForm } from 'react-hook-form'
import { expect, it, onTestFinished, vi } from 'vitest'
import { askForAccount } from '../../src/mailbox/storage/account.js'
import { useObservable } from '../../src/react/index.js'
import { eventually, render } from '../../src/react/test-render.js'
import { type Records, recordsOf } from '../../src/records/index.js'
import { RecordBanner, useRecord } from '../../src/records/react/index.js'
import { peoplePrefix } from '../../src/shared/people.js'
import { createSignalingServer, type SignalingServer } from '../../src/signaling/index.js'
import { createRepeatingNetwork } from '../../src/testing/test-repeating.js'
import { formPage, typeInto } from './form-page.js'
import { blockOf, evaluate, guideOptions, guideRoom, itRunsEveryBlock } from './harness.js'

// Only the DOM of jsdom: as an environment it also replaces `URL` and `Uint8Array`, which esbuild and the harness need.
await vi.hoisted(async () => {
  const { JSDOM } = await import('jsdom')
  const { window } = new JSDOM('', { url: 'http://localhost/' })
  for (const name of ['document', 'Element', 'HTMLElement', 'CSSStyleSheet']) vi.stubGlobal(name, window[name])
  // React's last task reads this after the stubs have ended.
  Object.assign(globalThis, { window })
})

const page = 'docs/guide/own-backend.md'

it('the server tells a page its login', async () => {
  const [server, folder] = [createServer(), mkdtempSync(join(tmpdir(), 'comity-own-backend-'))]
  const accountOf = vi.fn<() => object | null>(() => ({ id: 7, name: 'Ann', company: 'acme' }))
  const inFolder: typeof createSignalingServer = (options) =>
    createSignalingServer({ ...options, mailbox: { directory: folder } })
  const given = { server, accountOf, createSignalingServer: inFolder }
  const comity = await evaluate<SignalingServer>(blockOf(page, 'identify('), given, 'comity')
  onTestFinished(async () => {
    await comity.close()
    server.close().closeAllConnections()
    rmSync(folder, { recursive: true })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const ask = () => askForAccount(`ws://127.0.0.1:${(server.address() as AddressInfo).port}/signal`, 'crm', undefined)
  expect(await ask()).toMatchObject({ user: '7', name: 'Ann', space: 'acme' })
  accountOf.mockReturnValue(null)
  expect(await ask()).toBeNull()
})

it("Ben's form and list show that Ann edits, and her save keeps the change of a job", async () => {
  formPage(document)
  const network = createRepeatingNetwork()
  onTestFinished(network.close.bind(network))
  let row = { values: { name: 'Alder', credit: 1 }, version: 1 }
  async function fetch(_url: string, { body }: RequestInit): Promise<Response> {
    const sent = body && JSON.parse(String(body))
    if (sent && sent.version !== row.version) return new Response(null, { status: 409 })
    if (sent) row = { values: sent.values, version: row.version + 1 }
    return Response.json(row)
  }
  async function open(user: string) {
    const room = await network.page().join(guideRoom, { ...guideOptions, user })
    await room.variables(peoplePrefix).get(user).set(user)
    const backend = { openRoom: async () => room, recordsOf, fetch }
    const customers = await evaluate<Records<object>>(blockOf(page, 'recordsOf('), backend, 'customers')
    onTestFinished(customers.close)
    const given = { React, customers, useForm, useRecord, RecordBanner, useObservable }
    const show = async (name: string) => {
      const component = await evaluate<React.FC<{ id: string }>>(blockOf(page, `function ${name}(`), given, name)
      return render(React.createElement(component, { id: '7' }))
    }
    const [{ element }, list] = [await show('Customer'), await show('Editor')]
    const input = element.querySelector('input') as HTMLInputElement
    await eventually(() => expect([input.value, input.matches(':disabled')]).toEqual(['Alder', false]))
    return { input, list }
  }

  const [ann, ben] = [await open('Ann'), await open('Ben')]
  typeInto(ann.input, 'Birch')
  await ben.list.until('Ann is editing')
  await eventually(() => expect(ben.input.matches(':disabled')).toBe(true))
  row = { values: { name: 'Alder', credit: 2 }, version: 2 }
  ann.input.form?.requestSubmit()
  await eventually(() => expect([ben.input.value, ben.input.matches(':disabled')]).toEqual(['Birch', false]))
  expect(row).toEqual({ values: { name: 'Birch', credit: 2 }, version: 3 })
})

it('only a deletion that has passed ends her draft', async () => {
  const [customers, fetch] = [{ deleted: vi.fn() }, vi.fn().mockResolvedValueOnce({ ok: false })]
  const remove = await evaluate<(id: string) => Promise<void>>(
    blockOf(page, 'deleted('),
    { customers, fetch },
    'remove',
  )
  await remove('7')
  fetch.mockResolvedValueOnce({ ok: true })
  await remove('8')
  expect(customers.deleted.mock.calls).toEqual([['8']])
})

it('the session ends only if the person leaves, and she hears if it has not', async () => {
  const alert = vi.fn()
  const [fetch, forgetRoom] = [
    vi.fn().mockResolvedValueOnce({ ok: true }).mockRejectedValue(new TypeError()),
    vi.fn().mockRejectedValueOnce(new Error('she stays')),
  ]
  const logOut = () => evaluate(blockOf(page, 'forgetRoom('), { room: {}, forgetRoom, fetch, alert })
  await expect(logOut()).rejects.toThrow('she stays')
  expect(fetch).not.toHaveBeenCalled()
  await logOut()
  expect(fetch).toHaveBeenCalledOnce()
  expect(alert).not.toHaveBeenCalled()
  await logOut()
  expect(alert).toHaveBeenCalledOnce()
})

itRunsEveryBlock(page, { 'function Shared(': '`test/browser/record-apps.spec.ts` runs it in react-admin' })
