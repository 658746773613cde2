/**
 * Records the drafts that `comity/records` of a release from 0.17.0 on stores, for `src/records/released.test.ts`:
 * `node --import ./scripts/resolve.ts test/released/record-drafts.ts VERSION`. It never overwrites a recording.
 */
import { writeFileSync } from 'node:fs'
import process from 'node:process'
import { importRelease, releaseNamed } from '../../bench/release.js'
import { ObservableValue } from '../../src/client/observable.js'
import type { createRecords } from '../../src/records/records.js'
import type { Values } from '../../src/records/values.js'
import { systemClock } from '../../src/shared/system-clock.js'

/** By the name of each story: its draft, and what the backend had at its end. */
export type RecordedDrafts = Record<
  string,
  { readonly draft: string; readonly values: Values; readonly version: number }
>

const release = releaseNamed(process.argv[2] ?? '')
const code = await importRelease<{ createRecords: typeof createRecords }>(release, ['src/records/records.ts'])
const recorded: RecordedDrafts = {}

/** `save` stands for what becomes of her press of Save, if she presses it. */
async function record(
  story: string,
  start: Values,
  changes: Values,
  save?: 'offline' | 'lost' | Values,
): Promise<void> {
  const texts = new Map<string, string>()
  let [row, shown, isOffline, tell] = [{ values: start, version: 1 }, {} as Values, false, (): void => {}]
  const fail = (): Promise<never> => Promise.reject(new TypeError('Failed to fetch'))
  const state = new ObservableValue<'present'>('present')
  const records = code.createRecords(
    new Promise(() => {}),
    Promise.resolve({ user: 'ann', prefix: 'ann/', state, confirm: async () => 'yes' as const, changed() {} }),
    'customer',
    {
      load: () => (isOffline ? fail() : row),
      save(_id, values) {
        row = { values, version: 2 }
        return fail()
      },
    },
    {
      clock: systemClock,
      events: undefined,
      texts: {
        keys: () => [...texts.keys()],
        read: (key) => texts.get(key) ?? null,
        write: (key, text) => void (text === null ? texts.delete(key) : texts.set(key, text)),
        isStored: () => true,
        flush: async () => true,
      },
      exclusively: (_name, run) => run(),
      claim: async () => true,
    },
  )
  const opened = records.open(1, {
    get: () => shown,
    set(values) {
      shown = values
    },
    subscribe(listener) {
      tell = listener
      return () => {}
    },
  })
  await new Promise((resolve) => opened.subscribe(({ mayEdit }) => mayEdit && resolve(null)))
  shown = { ...shown, ...changes }
  tell()
  isOffline = save === 'offline'
  if (typeof save === 'object') row = { values: { ...start, ...save }, version: 2 }
  if (save) await opened.save()
  records.close()
  recorded[story] = { draft: `${texts.get('ann/customer/1')}`, ...row }
}

const acme = { name: 'Acme', phone: '111', pin: 'old-pin', card: { holder: 'Al', cvc: '737' } }
const rows = {
  'contact_set-0-id': '1',
  'contact_set-0-phone': '11',
  'contact_set-1-id': '2',
  'contact_set-1-phone': '22',
}
await record('unsaved', acme, { name: 'Acme Ltd', pin: 'new-pin', card: { holder: 'Bo', cvc: '737' } })
await record('waiting', acme, { name: 'Acme Ltd', card: { holder: 'Al', cvc: '123' } }, 'offline')
await record('lost', acme, { name: 'Acme Ltd' }, 'lost')
await record('asked', acme, { name: 'Acme Ltd', phone: '222' }, { phone: '333' })
await record('rows', { name: 'Acme', ...rows }, { 'contact_set-1-phone': '200' }, 'offline')
writeFileSync(new URL(`drafts-${release}.json`, import.meta.url), JSON.stringify(recorded), { flag: 'wx' })
