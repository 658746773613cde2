/** A form whose backend is in the page and whose room never opens, and a banner for each state that needs a colleague. */
import type { Room } from '../../../src/index.js'
import { type RecordState, recordsOf, showBanner } from '../../../src/records/index.js'

const main = document.querySelector('main') as HTMLElement
const form = document.querySelector('form') as HTMLFormElement
let row = { values: { phone: '111', notes: 'Calls on Monday. Has a dog. Pays late.' }, version: 1 }
const customers = recordsOf(new Promise<Room>(() => {}), 'customer', {
  load: () => row,
  save(_id, values, version) {
    row = { values, version: version + 1 }
    return row
  },
})
const record = customers.open(1, form)
showBanner(main, record)

const ann = { user: 'ann', name: 'Ann Sommer', isSelf: false, since: Date.now() }
const locked = { editor: ann, mayTakeOver: true }
const question = { isOwn: false, mayKeepBoth: false }
const states: Partial<RecordState>[] = [
  { notice: 'saved', viewers: [ann, { user: 'eve', name: '<b>Eve</b>' }] },
  locked,
  { ...locked, isAsking: true },
  { ...locked, notice: 'takenOver', draft: 'unsaved' },
  { editor: { ...ann, isSelf: true } },
  { hasLock: true, asker: ann },
  { draft: 'unsaved', isConnected: false },
  { draft: 'waiting' },
  { draft: 'refused', error: new Error('The phone number is too short.') },
  { status: 'deleted', draft: 'unsaved' },
  {
    draft: 'conflict',
    conflicts: [
      {
        ...question,
        field: 'contacts',
        reason: 'rows',
        theirs: [{ id: 1, name: 'Al Brook', phone: '555 0100' }],
        mine: [],
      },
      { ...question, field: 'stock', reason: 'unanswered', theirs: 99, mine: 99 },
      { ...question, field: 'start', reason: 'dates', theirs: '2027-03-05', mine: '2027-03-10' },
    ],
  },
]

export const api = {
  save: () => record.save(),
  job(values: typeof row.values): void {
    row = { values, version: row.version + 1 }
  },
  saved: () => row.values,
  showStates(): void {
    for (const state of states) {
      const current = { ...record.current, isConnected: true, isStored: true, notice: null, ...state }
      const subscribe = (draw: (state: RecordState) => void) => draw(current)
      const parent = main.appendChild(document.createElement('p'))
      showBanner(parent, { ...record, subscribe } as never)
    }
  },
}
Object.assign(window, { api })
document.body.style.cssText = 'font-family: system-ui, sans-serif'
document.documentElement.style.colorScheme = 'light dark'
form.style.display = 'grid'
