// @vitest-environment jsdom
/** Random hours at an app that draws into `document.body`. `COMITY_SEED`, the app and the hour's number decide the deeds. */
import process from 'node:process'
import { describe, expect, it } from 'vitest'
import { inTurns, range } from '../../test/thorough.js'
import { Prng } from '../simulation/doubles/prng.js'
import { apps, type Values } from './test-apps.js'
import { nextTask, planDesk } from './test-desk.js'

const layout = { controls: { name: {}, 'bank.iban': { disabled: true }, 'bank.holder': {} }, row: ['name', 'phone'] }
const wordsIn = (value: unknown): string[] => JSON.stringify(value).match(/\bw\d+\b/g) ?? []

describe.each(Object.entries(apps))('%s', (app, mount) => {
  it.each(inTurns([1], range(40, 1), 4))(
    'hour %i: the backend has each word of hers once, and all that she has left alone',
    async (hour) => {
      const prng = new Prng(`apps ${process.env['COMITY_SEED']} ${app} ${hour}`)
      const any = <T>(all: readonly T[]): T => all[prng.integer(0, all.length - 1)] as T
      /** The rows that others have made. */
      const contacts: Values[] = []
      function contactOf(id: number): Values {
        contacts.push({ id, name: `c${id}`, phone: `0${id}`, since: `s${id}`, calls: 0 })
        return contacts.at(-1) as Values
      }
      const bank = { iban: 'DE02', holder: 'Al', bic: 'X' }
      const start = { name: 'Acme', price: '1.00', visits: 0, bank, contacts: [1, 2, 3].map(contactOf) }
      const ann = await planDesk(mount, start, layout)
      const { backend } = ann
      const rows = () => backend.values['contacts'] as Values[]
      const tidy = (one: Values): Values => ({ ...one, name: `${one['name']}`.trim() })
      backend.tidy = (values) => ({ ...tidy(values), contacts: (values['contacts'] as Values[]).map(tidy) })

      /** Each word, with the first word of its row's name, or else with its field. */
      const typed = new Map<string, string>()
      /** The rows that she has removed, and those that a job has changed. A row in both would be an overlap. */
      const [removed, called] = [new Set<string>(), new Set<string>()]
      const [loaded, log] = [[] as Values[], [] as string[]]
      const { load } = backend
      backend.load = () =>
        load().then((record) => {
          loaded.push(record.values)
          return record
        })
      let [count, visits] = [0, 0]
      const names = () =>
        [...document.querySelectorAll<HTMLInputElement>('p input:not([type=hidden])')].filter((_, at) => at % 2 === 0)
      const keyOf = (text: unknown) => `${text}`.split(' ')[0] as string

      async function write(control: HTMLInputElement, place: string): Promise<void> {
        await ann.click(control)
        const { value } = document.activeElement as HTMLInputElement
        // Vue draws a row anew when it gets its id, and an empty control without a name cannot be found again.
        if (value === undefined) return
        typed.set(`w${++count}`, place)
        await ann.enter(`${value} w${count} `.trimStart())
      }
      async function answer(): Promise<void> {
        for (const { field, reason } of ann.app.record.conflicts) {
          log.push(`asked ${field} ${reason}`)
          // A plain form's app draws only the rows of its own data, so her new ones leave the form.
          expect(['unanswered', 'rows'], log.join('\n')).toContain(reason)
          await ann.app.record.answer(field, reason === 'rows' ? 'theirs' : 'mine')
        }
      }
      const deeds: Record<string, () => unknown> = {
        type: (name = any(['name', 'bank.holder'])) => write(ann.control(name), name),
        async typeInRow() {
          const name = any(names().filter(({ value }) => value))
          if (name)
            await write(prng.chance(0.5) ? name : (name.nextElementSibling as HTMLInputElement), keyOf(name.value))
        },
        async add() {
          await ann.press('Add')
          const name = names().at(-1) as HTMLInputElement
          if (!name.value) await write(name, `w${count + 1}`)
        },
        async remove() {
          const at = prng.integer(0, names().length - 1)
          if (names().length < 3 || !names()[at]?.value || called.has(keyOf(names()[at]?.value))) return
          removed.add(keyOf(names()[at]?.value))
          await ann.press('Remove', at)
        },
        async save() {
          if (prng.chance(0.3)) backend.loseAnswer()
          await ann.submit()
        },
        // An answer can be slow, and then has a record that the page has had before.
        refetch: () => ann.refetch(any([backend.values, ...loaded.slice(-3)])),
        async reload() {
          loaded.length = 0
          await ann.reload()
          await ann.refetch()
        },
        visit: () => backend.job({ visits: ++visits }),
        call(row = any(rows())) {
          if (!row?.['since'] || removed.has(keyOf(row['name']))) return
          called.add(keyOf(row['name']))
          backend.job({
            contacts: rows().map((one) => (one === row ? { ...one, calls: Number(one['calls']) + 1 } : one)),
          })
        },
        prepend: () => backend.job({ contacts: [contactOf(++backend.lastId), ...rows()] }),
        comeBack: ann.comeBack,
      }

      for (let step = 0; step < 50; step++) {
        const deed = any([...Object.keys(deeds), 'typeInRow', 'typeInRow', 'save'])
        await deeds[deed]?.()
        log.push(`${deed}: ${names().map(({ value }) => value)} | ${rows().map(({ id, name }) => `${id} ${name}`)}`)
        await answer()
      }
      backend.after = () => {}
      for (let round = 0; round === 0 || ann.app.record.draft; round++) {
        expect(round, `${log.join('\n')}\n${JSON.stringify(ann.app.record)}`).toBeLessThan(5)
        log.push(`last save: ${await ann.save()}`)
        await answer()
        await nextTask()
      }

      const rest = backend.values
      const found = [
        ...wordsIn(rest['name']).map((word) => [word, 'name']),
        ...wordsIn(rest['bank']).map((word) => [word, 'bank.holder']),
        ...rows().flatMap((row) => wordsIn(row).map((word) => [word, keyOf(row['name'])])),
      ]
      const story = `${log.join('\n')}\n${JSON.stringify(rows())}`
      expect(found.sort(), story).toEqual([...typed].filter(([, place]) => !removed.has(place)).sort())
      expect(rest).toMatchObject({ price: '1.00', visits, bank: { iban: 'DE02', bic: 'X' } })
      for (const { id, name } of contacts) {
        const kept = removed.has(keyOf(name)) ? [] : [expect.objectContaining({ id, since: `s${id}` })]
        expect(
          rows().filter((row) => keyOf(row['name']) === `c${id}`),
          story,
        ).toEqual(kept)
      }
    },
  )
})
