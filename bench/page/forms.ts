/** A plain form of text fields in a room of `openRoom`. The query has `server` and `name`. */
import { openRoom } from '../../src/app/index.js'
import { bind } from '../../src/forms/index.js'

/** The keys of one transaction, which takes at most 128. */
const keysAtOnce = 100

const query = new URLSearchParams(location.search)
const askName = () => ({ name: query.get('name') ?? '' })
const room = await openRoom('forms', { server: query.get('server') ?? '', askName })
const form = document.body.appendChild(document.createElement('form'))
const frame = (): Promise<unknown> => new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)))
let end = (): void => {}

const forms = {
  /** Gives each field of a form of that size a saved text. */
  async fill(size: number): Promise<void> {
    for (let first = 0; first < size; first += keysAtOnce) {
      const length = Math.min(keysAtOnce, size - first)
      await room.store.transact({
        then: Array.from({ length }, (_, i) => ({ set: `${size}/${first + i}`, value: 'A saved text' })),
      })
    }
  },
  /** Draws a form that is not bound. */
  async show(size: number): Promise<void> {
    const rows = Array.from({ length: size }, (_, i) => {
      const row = Object.assign(document.createElement('label'), { textContent: `Field ${i} ` })
      row.style.display = 'block'
      row.append(Object.assign(document.createElement('input'), { name: `${i}` }))
      return row
    })
    form.replaceChildren(...rows)
    await frame()
  },
  /** Resolves once each field is editable, and is drawn with its text. */
  async bind(): Promise<void> {
    const inputs = [...form.querySelectorAll('input')]
    end = bind(form, room, `${inputs.length}/`)
    while (inputs.some(({ readOnly, value }) => readOnly || !value.startsWith('A saved text'))) await frame()
    await frame()
  },
  unbind: (): void => end(),
}

export type FormsPage = typeof forms
Object.assign(globalThis, { formsPage: forms })
