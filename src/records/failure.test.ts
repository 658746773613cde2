/** The errors of real clients, whose `fetch` is a function of this file. */
import { PostgrestClient } from '@supabase/postgrest-js'
import { createTRPCClient, httpBatchLink } from '@trpc/client'
import { initTRPC, type TRPC_ERROR_CODE_KEY, TRPCError } from '@trpc/server'
import { fetchRequestHandler } from '@trpc/server/adapters/fetch'
import { expect, it } from 'vitest'
import { lineOf } from './line.js'
import { planOffice } from './test-office.js'
import { checkWords } from './words.js'

/** What she reads after a save that the backend has answered so, and how often it was tried. */
async function afterSave(thrown: unknown, call: 'load' | 'save' = 'save') {
  const { desk, database, pass } = await planOffice()
  const { record, type } = await desk('ann')
  database.before = (one) => one === call && Promise.reject(thrown)
  type({ phone: '222' })
  record.save().catch(() => {})
  // A body is read in real time.
  await expect.poll(() => pass(100).then(() => record.current.draft)).not.toBe('saving')
  return lineOf(record.current, checkWords(undefined)).text
}

const [waits, needsLogin] = [/when the server answers/, /logged in again/]

it.each([
  [{ message: 'No such phone' }, 'No such phone'],
  [{ error: { message: 'No such phone' } }, 'No such phone'],
  [{ errors: ['No name.', 'No phone.'] }, 'No name. No phone.'],
  [{ phone: ['is too short'], title: ['is missing'] }, 'phone: is too short title: is missing'],
  [{ message: 'Invalid.', errors: { phone: ['Too short.'] } }, 'phone: Too short.'],
  [{ detail: [{ loc: ['body', 'phone'], msg: 'Field required' }] }, 'Field required'],
  [{ title: 'Out of credit', status: 422 }, 'Out of credit'],
  ['No such phone', 'No such phone'],
  ['<!doctype html><h1>Error</h1>', '422 Unprocessable Entity'],
  ['x'.repeat(5_000), `${'x'.repeat(300)}…`],
])('a thrown response has its reason, and stays readable: %#', async (body, reason) => {
  const text = typeof body === 'string' ? body : JSON.stringify(body)
  const response = new Response(text, { status: 422, statusText: 'Unprocessable Entity' })
  expect(await afterSave(response)).toBe(`Not saved: ${reason}`)
  expect(await response.text()).toBe(text)
})

it("an error that wraps the answer has the answer's reason, and the app's own error its message", async () => {
  const response = { status: 422, headers: new Headers(), data: { message: 'No such phone' } }
  expect(await afterSave(Object.assign(new Error('Request failed'), { response }))).toBe('Not saved: No such phone')
  expect(await afterSave(Object.assign(new Error('Mine'), { status: 422, data: 'x' }))).toBe('Not saved: Mine')
})

it('a redirect to a page asks for a login, and one to another address of the API is followed', async () => {
  const redirected = (body: string, status: number, type: string) =>
    Object.defineProperty(new Response(body, { status, headers: { 'content-type': type } }), 'redirected', {
      value: true,
    })
  expect(await afterSave(redirected('<form>', 405, 'text/html'))).toMatch(needsLogin)
  expect(await afterSave(redirected('<form>', 404, 'text/html'), 'load')).toMatch(needsLogin)
  expect(await afterSave(redirected('"No"', 422, 'application/json'))).toBe('Not saved: No')
})

it.each([
  ['UNAUTHORIZED', 'save', needsLogin],
  ['INTERNAL_SERVER_ERROR', 'save', waits],
  ['TOO_MANY_REQUESTS', 'save', waits],
  ['BAD_REQUEST', 'save', /^Not saved: Because/],
  ['NOT_FOUND', 'load', /deleted/],
] as const)("tRPC's %s, in a batch beside a call that passes", async (code, call, text) => {
  const { router, procedure } = initTRPC.create()
  const fail = (code: TRPC_ERROR_CODE_KEY) => Promise.reject(new TRPCError({ code, message: 'Because' }))
  const api = router({ pass: procedure.mutation(() => 1), fail: procedure.mutation(() => fail(code)) })
  const fetch = (url: unknown, init: unknown) =>
    fetchRequestHandler({ endpoint: '', router: api, req: new Request(`${url}`, init as RequestInit) })
  const client = createTRPCClient<typeof api>({ links: [httpBatchLink({ url: 'http://127.0.0.1', fetch })] })
  const [, thrown] = await Promise.all([client.pass.mutate(), client.fail.mutate().catch((error: unknown) => error)])
  expect(await afterSave(thrown, call)).toMatch(text)
})

const noRow = { code: 'PGRST116', details: 'The result contains 0 rows', message: 'Cannot coerce the result' }

it.each([
  [
    'an expired token',
    () => Response.json({ code: 'PGRST303', message: 'JWT expired' }, { status: 401 }),
    'save',
    needsLogin,
  ],
  ['a database that is away', () => Response.json({ code: 'PGRST000', message: 'No' }, { status: 503 }), 'save', waits],
  ['a slow statement', () => Response.json({ code: '57014', message: 'No' }, { status: 500 }), 'save', waits],
  ["a gateway's page", () => new Response('<html>Bad gateway</html>', { status: 502 }), 'save', waits],
  ['no network', () => Promise.reject(new TypeError('Failed to fetch')), 'save', waits],
  ['a constraint', () => Response.json({ code: '23514', message: 'Too low' }, { status: 400 }), 'save', /: Too low/],
  ['no row', () => Response.json(noRow, { status: 406 }), 'load', /deleted/],
] as const)("Supabase's error for %s", async (_, answer, call, text) => {
  const client = new PostgrestClient('http://127.0.0.1', { fetch: async () => answer() })
  const result = await client.from('customers').update({}).single()
  for (const thrown of [result.error, result]) expect(await afterSave(thrown, call)).toMatch(text)
})

it("Supabase's update that matches no version is merged and sent again", async () => {
  const { desk, database } = await planOffice()
  const ann = await desk('ann')
  database.before = (call) =>
    call === 'save' && database.writes.length === 0 && database.job({ name: 'Job' }) && Promise.reject(noRow)
  ann.type({ phone: '222' })
  expect([await ann.save(), database.values]).toMatchObject(['saved', { name: 'Job', phone: '222' }])
})
