/** Random days at one browser that three accounts share, beside a colleague. `COMITY_SEED` and the day's number decide a run. */
import process from 'node:process'
import { expect, it } from 'vitest'
import { inTurns, range } from '../../test/thorough.js'
import { Prng } from '../simulation/doubles/prng.js'
import { httpError, planOffice } from './test-office.js'
import type { Values } from './values.js'

/** Eve works for another company. */
const accounts = ['ann', 'ben', 'eve']
/** Each change adds a word that names the page's account, and occurs nowhere else. */
const wordsOf = (values: Values): string[] => JSON.stringify(values).match(/(ann|ben|eve)\d+/g) ?? []

it.each(inTurns([2], range(60, 1), 10))(
  'day %i: no save goes out under another account, and each promised one is sent or listed',
  async (day) => {
    const prng = new Prng(`accounts ${process.env['COMITY_SEED']} ${day}`)
    const any = <T>(all: readonly T[]): T => all[prng.integer(0, all.length - 1)] as T
    const office = await planOffice({ ann: '', ben: '', cem: '' })
    const { database, tab, setOffline, sleep, pass, until, kill } = office
    const [browser, cem] = [office.browserOf('shared'), await office.desk('cem')]
    database.job({ ann: '', ben: '', cem: '' }, 'job', '2')

    let fault: 'none' | 'slow' | 'deploy' | 'busy' | 'lossy' = 'none'
    database.latency = () => prng.between(10, 100)
    database.before = (call) => {
      if (fault === 'deploy' || fault === 'busy') throw httpError(fault === 'busy' ? 429 : 404)
      return fault === 'slow' && sleep(prng.between(0, call === 'load' ? 20_000 : 5_000))
    }
    database.after = () => fault === 'lossy' && prng.chance(0.5) && Promise.reject(new TypeError('Failed to fetch'))

    /** The words that a save has promised, and that she has not given up. */
    const promised = new Set<string>()
    const logouts: Record<string, number> = {}
    let count = 0
    const desks: Awaited<ReturnType<typeof sit>>[] = []
    /** A page that opens without an answer may take the last account's drafts, so a person waits for her page. */
    async function sit(user: string) {
      database.identify = 'works'
      if (browser.isOffline) setOffline('shared', false)
      const one = await tab(user, { browser: 'shared', hasLogin: true })
      await pass(1_000)
      return { user, ...one, ...one.open(any([1, 2, 'new']), { [user]: '' }) }
    }
    let front: (typeof desks)[number] | undefined
    /** A login takes a person away from the page, and some time. */
    async function logIn(user: string | null): Promise<void> {
      front?.events.dispatchEvent(new Event('blur'))
      front = undefined
      await pass(1_000)
      browser.session = user
    }
    await logIn('ann')
    desks.push(await sit('ann'), await sit('ann'))

    for (let step = 0; step < 150; step++) {
      const deed = prng.fraction()
      const desk =
        prng.chance(0.7) && desks.some(({ user }) => user === browser.session)
          ? any(desks.filter(({ user }) => user === browser.session))
          : any(desks)
      const { user, record, form } = desk
      if (desk !== front) desk.show()
      front = desk
      if (deed < 0.08) await logIn(any([...accounts, 'ann', null]))
      else if (deed < 0.16 && browser.session) {
        if (desks.length > 3) desks.splice(prng.integer(0, 3), 1)[0]?.end(any(['close', 'crash']))
        desks.push(await sit(browser.session))
      } else if (deed < 0.18 && browser.session) {
        for (const one of desks.splice(0)) one.end('crash')
        kill('shared')
        desks.push(await sit(browser.session))
      } else if (deed < 0.2 && browser.session === user && record.current.mayEdit) {
        for (const word of promised) if (word.startsWith(user)) promised.delete(word)
        logouts[user] = step
        desk.logOut()
        await logIn(null)
      } else if (deed < 0.28) fault = any(['none', 'none', 'none', 'slow', 'deploy', 'busy', 'lossy'])
      else if (deed < 0.33) database.identify = any(['works', 'works', 'faulty', 'silent'])
      else if (deed < 0.36) setOffline('shared', prng.chance(0.4))
      else if (deed < 0.42 && cem.record.current.mayEdit) {
        cem.type({ cem: `${step}` })
        cem.record.save().catch(() => {})
      } else if (deed < 0.5) {
        record.close()
        Object.assign(desk, desk.open(any([1, 2, 'new']), { [user]: '' }))
      } else if (!record.current.mayEdit) record.takeOver()
      else if (record.current.conflicts.length > 0) void record.answer(`${record.current.conflicts[0]?.field}`, 'mine')
      // She answers truly, and looks for her record before she sends it again.
      else if (record.current.unconfirmed && record.current.unconfirmed !== 'maybeCreated' && browser.session === user)
        void record.send()
      else {
        const word = `${user}${++count}`
        form.type({ [user]: `${form.values[user]} ${word}` })
        const before = logouts[user]
        const note = (outcome: string) => outcome !== 'discarded' && logouts[user] === before && promised.add(word)
        if (prng.chance(0.7)) record.save().then(note, () => {})
      }
      await pass(prng.tail(100, 30_000))
      if (browser.session && browser.session !== user && record.current.status === 'otherAccount')
        expect(wordsOf(form.values)).toEqual([])
    }

    fault = 'none'
    for (const one of desks.splice(0)) one.end('close')
    const listed: string[] = []
    for (const user of accounts) {
      await logIn(user)
      const { listed: rows, end } = await sit(user)
      await pass(600_000)
      for (const key of Object.keys(rows()))
        for (const [name, text] of browser.texts)
          if (name.endsWith(`"${user}"]/customer/${key}`)) listed.push(...wordsOf(JSON.parse(text).values))
      end('close')
    }

    for (const { by, before, values } of database.writes) {
      const added = wordsOf(values).filter((word) => !wordsOf(before).includes(word))
      expect(
        added.filter((word) => !word.startsWith(by)),
        `a write of ${by}`,
      ).toEqual([])
    }
    const saved = [...database.rows.values()].flatMap(({ values }) => wordsOf(values))
    expect(saved.length, 'no word is in two records').toBe(new Set(saved).size)
    // Her answer to a question may replace what her other tab has sent.
    const sent = database.writes.flatMap(({ values }) => wordsOf(values))
    expect([...promised].filter((word) => !sent.includes(word) && !listed.includes(word))).toEqual([])
    expect(count).toBeGreaterThan(3)
    await until(() => !cem.record.current.editor, 60_000)
  },
)
