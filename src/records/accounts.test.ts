/** A page works for the account that opened it. `test/browser/accounts.spec.ts` has these stories in Chromium. */
import { expect, it } from 'vitest'
import { everyNth } from '../../test/thorough.js'
import { acme, httpError, planOffice } from './test-office.js'

async function loggedIn() {
  const office = await planOffice()
  const sit = (user: string) => office.desk(user, { browser: 'ann', hasLogin: true })
  const ann = await sit('ann')
  const writers = () => office.database.writes.map(({ by }) => by)
  return { ...office, ann, sit, writers, browser: ann.browser }
}

it.each(everyNth(['ben', 'eve'], 2, 1))(
  'shows %s no draft, takes no typing, and goes on when she is back',
  async (other) => {
    const { ann, browser, until, pass, writers, database } = await loggedIn()
    ann.type({ phone: '222' })
    browser.session = other
    ann.show()
    await until(() => ann.record.current.status === 'otherAccount', 200)
    expect([ann.record.current, ann.records.observe().current.get(1)?.draft]).toMatchObject([
      { mayEdit: false, draft: null },
      undefined,
    ])
    expect(Object.values(ann.form.values).filter(Boolean)).toEqual([])
    ann.type({ name: 'His' })
    ann.record.discard()
    await expect(ann.save()).rejects.toMatchObject({ reason: 'login' })
    browser.session = null
    ann.show()
    await pass(10_000)
    expect(ann.record.current.status).toBe('otherAccount')

    browser.session = 'ann'
    await until(() => ann.record.current.status === 'ready' && ann.record.current.hasLock, 20_000)
    expect([await ann.save(), database.values, writers()]).toEqual(['saved', { ...acme, phone: '222' }, ['ann']])
  },
)

it('goes on after a logout and a login, in that tab and in a second one', async () => {
  const { ann, sit, browser, pass, until, database } = await loggedIn()
  const second = await sit('ann')
  ann.type({ phone: '222' })
  ann.logOut()
  ann.type({ phone: '333' })
  // The app ends the session only now.
  await pass(3_000)
  expect([ann.texts.size, ann.record.current.status, second.record.current.status]).toEqual([
    0,
    'loggedOut',
    'loggedOut',
  ])
  await expect(second.save()).rejects.toMatchObject({ reason: 'login' })
  browser.session = null
  await pass(6_000)
  browser.session = 'ann'
  for (const [at, one] of [ann, second].entries()) {
    await until(() => one.record.current.mayEdit && one.form.values['credit'] === database.values['credit'], 20_000)
    one.type({ credit: at })
    expect([await one.save(), database.values]).toEqual(['saved', { ...acme, credit: at }])
  }
})

it('a record that the app opens after a quick logout and login does not wait for a poll', async () => {
  const { ann, until } = await loggedIn()
  ann.logOut()
  const { record } = ann.open()
  await until(() => record.current.mayEdit, 200)
})

it.each(everyNth(['ben', 'eve'], 2))(
  'sends nothing under the cookie of %s, who logs in at any instant of a slow save',
  async (other) => {
    for (const ms of everyNth([100, 2_000, 4_000, 5_050], 2, 1)) {
      const { ann, browser, database, sleep, pass, until, done, writers } = await loggedIn()
      ann.type({ phone: '222' })
      await pass(1_000)
      database.before = (call) => call === 'load' && sleep(5_000)
      const saving = ann.record.save()
      await pass(ms)
      browser.session = other
      expect([await done(saving), writers()], `${ms} ms`).toEqual(['waiting', []])
      await pass(60_000)
      browser.session = 'ann'
      ann.show()
      await until(() => writers().length > 0, 20_000)
      expect(writers()).toEqual(['ann'])
    }
  },
)

it.each([
  ['faulty', false],
  ['silent', true],
] as const)('asks before a save while the check is %s, and later whose it is', async (identify, hasLeft) => {
  const { ann, browser, database, pass, until, done, writers } = await loggedIn()
  ann.type({ phone: '222' })
  database.identify = identify
  if (hasLeft) ann.events.dispatchEvent(new Event('blur'))
  browser.session = 'ben'
  expect(await ann.save()).toBe('waiting')
  await pass(60_000)
  expect([writers(), ann.record.current.unconfirmed, ann.listed()['1']?.why]).toEqual([[], 'unchecked', 'question'])
  database.identify = 'works'
  await until(() => ann.record.current.status === 'otherAccount', 31_000)
  browser.session = 'ann'
  ann.show()
  await pass(60_000)
  expect([writers(), ann.record.current.unconfirmed]).toEqual([[], 'otherAccount'])
  await done(ann.record.send())
  expect(writers()).toEqual(['ann'])
})

it('asks also about a draft that begins after the page was left, while the server is away', async () => {
  const { ann, browser, database, writers } = await loggedIn()
  database.identify = 'silent'
  ann.events.dispatchEvent(new Event('blur'))
  browser.session = 'ben'
  ann.type({ phone: '222' })
  expect([await ann.save(), ann.record.current.unconfirmed, writers()]).toEqual(['waiting', 'unchecked', []])
})

it("saves while Comity's server is away: at once if she has stayed in the page, and else at her word", async () => {
  const { ann, database, done, writers } = await loggedIn()
  database.identify = 'silent'
  ann.type({ phone: '222' })
  expect(await ann.save()).toBe('saved')
  ann.type({ phone: '333' })
  ann.events.dispatchEvent(new Event('blur'))
  expect(await ann.save()).toBe('waiting')
  await done(ann.record.send())
  expect([writers().length, database.values['phone']]).toEqual([2, '333'])
  ann.type({ phone: '444' })
  expect(await ann.save()).toBe('saved')
})

it.each([
  ['a login page in place of JSON', new SyntaxError("Unexpected token '<'")],
  ['403', httpError(403)],
  ['404', httpError(404)],
  ['401', httpError(401)],
])(
  'asks for a login if the backend answers an ended one with %s, and sends the save afterwards',
  async (_, failure) => {
    const { ann, sit, browser, database, until, writers } = await loggedIn()
    database.before = (__, by) => by === 'null' && Promise.reject(failure)
    ann.type({ phone: '222' })
    browser.session = null
    expect(await ann.save()).toBe('waiting')
    await until(() => ann.record.current.draft === 'login', 1_000)
    browser.session = 'ben'
    await sit('ben')
    browser.session = 'ann'
    ann.show()
    await until(() => ann.record.current.notice === 'saved', 5_000)
    expect(writers()).toEqual(['ann'])
  },
)
