import { expect, it } from 'vitest'
import { draftPlaceOf } from '../drafts.js'
import { loginOpenings, usualCalls } from '../facts.js'
import type { PageLogin } from '../login/page-login.js'

it('the drafts of a login do not wait for a room whose call has waited for the later chunk', async () => {
  const [result, opened] = [new Promise<never>(() => {}), new Promise<never>(() => {})]
  const login = { known: Promise.resolve({ user: 'ann' }), prefix: 'of ann/' } as unknown as PageLogin
  loginOpenings.set(opened, { login, followRoom() {}, forget: async () => {} })
  usualCalls.set(result, Promise.resolve({ opened }))
  expect(await draftPlaceOf(result)).toMatchObject({ user: 'ann', prefix: 'of ann/' })
})
