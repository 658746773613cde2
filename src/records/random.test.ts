/** Random days of three people at one record. `COMITY_SEED` and the day's number decide a run. */
import process from 'node:process'
import { expect, it } from 'vitest'
import { inTurns, range } from '../../test/thorough.js'
import { Prng } from '../simulation/doubles/prng.js'
import { planOffice } from './test-office.js'
import type { Values } from './values.js'

const users = ['ann', 'ben', 'cem']
const shared = ['north', 'south']

/** Each change adds a line that occurs nowhere else. */
const linesOf = (values: Values): string[] => Object.values(values).flatMap((text) => `${text}`.split('\n'))

it.each(inTurns([2], range(60, 1), 10))(
  'day %i: no typed change is lost or doubled, and no save is undone',
  async (day) => {
    const prng = new Prng(`records ${process.env['COMITY_SEED']} ${day}`)
    const any = <T>(all: readonly T[]): T => all[prng.integer(0, all.length - 1)] as T
    const start = Object.fromEntries([...users, ...shared].map((field) => [field, `${field} 1\n${field} 2`]))
    const { database, tab, setOffline, sleep, pass, until } = await planOffice(start)
    async function done(call: Promise<unknown>): Promise<void> {
      let isOver = false
      const result = call.finally(() => {
        isOver = true
      })
      await until(() => isOver, 120_000)
      await result
    }
    const typed = new Set(linesOf(start))
    const add = (text: unknown, by: string): string => {
      const line = `${by} wrote ${typed.size} here`
      typed.add(line)
      return prng.chance(0.5) ? `${line}\n${text}` : `${text}\n${line}`
    }

    let isRough = true
    database.latency = () => prng.between(10, 100)
    database.before = (call) => isRough && call === 'save' && prng.chance(0.02) && sleep(prng.between(1_000, 35_000))
    database.after = () => isRough && prng.chance(0.35) && Promise.reject(new TypeError('Failed to fetch'))

    const sit = async (user: string) => {
      const one = await tab(user)
      return { user, ...one, ...one.open() }
    }
    const desks = [await sit('ann'), await sit('ben'), await sit('cem')]
    const inTunnel = new Set<string>()

    /** In a field that only she writes, only a lost answer is a reason to ask. */
    async function answer({ record }: (typeof desks)[number]): Promise<void> {
      const [question] = record.current.conflicts
      if (!question) return
      const isShared = shared.includes(question.field)
      if (!isShared) expect(question.reason).toBe('unanswered')
      await done(record.answer(question.field, isShared ? 'both' : 'mine'))
    }

    for (let step = 0; step < 120; step++) {
      const at = prng.integer(0, 2)
      const desk = desks[at] as (typeof desks)[number]
      const { user, record, form } = desk
      const deed = prng.fraction()
      if (deed < (inTunnel.has(user) ? 0.3 : 0.06)) {
        if (!inTunnel.delete(user)) inTunnel.add(user)
        setOffline(user, inTunnel.has(user))
      } else if (deed < 0.11) {
        desk.end(any(['close', 'crash']))
        desks[at] = await sit(user)
      } else if (deed < 0.15) {
        const field = any(shared)
        database.job({ [field]: add(database.values[field], 'job') })
      } else if (!record.current.mayEdit) any([record.ask, record.takeOver, record.takeOver])()
      else if (record.current.conflicts.length > 0) await answer(desk)
      else if (record.current.asker && deed < 0.4) any([record.handOver, record.decline])()
      else {
        const field = any([user, user, ...shared])
        // She goes on typing while her save is under way.
        for (let left = prng.integer(1, 4); left > 0 && record.current.mayEdit; left--) {
          form.type({ [field]: add(form.values[field], user) })
          if (field !== user && prng.chance(0.3)) database.job({ [field]: add(database.values[field], 'job') })
          if (prng.chance(0.6)) void record.save()
          await pass(prng.between(0, 500))
        }
      }
      await pass(prng.tail(100, 20_000))
    }

    isRough = false
    for (const user of inTunnel) setOffline(user, false)
    for (const desk of desks)
      for (let round = 0; desk.record.current.draft; round++) {
        expect(round).toBeLessThan(10)
        await done(desk.record.save())
        await answer(desk)
      }
    await pass(35_000)

    expect(database.writes.filter(({ by }) => by !== 'job').length).toBeGreaterThan(3)
    expect(new Set(linesOf(database.values))).toEqual(typed)
    for (const { before, values, by } of database.writes) {
      expect(linesOf(values), `a write of ${by}`).toEqual(expect.arrayContaining(linesOf(before)))
      for (const user of users)
        expect(new Set(linesOf({ own: values[user] })).size).toBe(linesOf({ own: values[user] }).length)
    }
    for (const { events } of desks) events.dispatchEvent(new Event('visibilitychange'))
    await until(() => desks.every(({ form }) => JSON.stringify(form.values) === JSON.stringify(database.values)))
    expect(desks.map(({ texts, record }) => [texts.size, record.current.error])).toEqual(users.map(() => [0, null]))
  },
)
