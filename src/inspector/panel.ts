/** The button and the panel of one room. */
import { element, setChildren, setText } from './dom.js'
import { type AnyRoom, RoomReader } from './reader.js'
import { reportOf } from './report.js'
import { type Section, sections } from './sections.js'
import { findingsOf, headlineOf } from './summary.js'
import { shown } from './text.js'

/** A cell whose words have at most so many characters is not broken within one. Four such cells fit a phone. */
const shortWordMax = 14
const longWord = new RegExp(`\\S{${shortWordMax + 1}}`)
/** A cell of at most so many characters, such as `12.5 KiB`, stays on one line. */
const tinyCellMax = 8

export class Panel {
  readonly root: HTMLElement
  readonly #reader: RoomReader
  readonly #toggle = element('button', { class: 'toggle', 'aria-controls': 'panel' })
  readonly #findings = element('ul', { 'aria-label': 'What the room does' })
  readonly #notice = element('p', { class: 'notice', role: 'status' })
  readonly #report = element('textarea', { readonly: '', hidden: '', 'aria-label': 'Report' })
  readonly #sections = sections.map((section) => new SectionView(section, () => this.#renderSoon()))
  readonly #panel: HTMLElement
  #isDue = false

  /** Throws `TypeError` for what is no room. */
  constructor(room: AnyRoom, isOpen: boolean) {
    this.#reader = new RoomReader(room, () => this.#renderSoon())
    this.#panel = element(
      'section',
      { class: 'panel', id: 'panel', 'aria-label': 'Comity inspector' },
      this.#createHeader(),
      this.#notice,
      this.#report,
      this.#findings,
      ...this.#sections.map(({ root }) => root),
    )
    this.root = element('div', { class: 'root', lang: 'en' }, this.#toggle, this.#panel)
    this.#toggle.addEventListener('click', () => this.#setOpen(Boolean(this.#panel.hidden)))
    this.root.addEventListener('keydown', (event) => this.#handleKey(event))
    this.#setOpen(isOpen)
  }

  close(): void {
    this.#reader.close()
  }

  #createHeader(): HTMLElement {
    const filter = element('input', { placeholder: 'Filter by name', 'aria-label': 'Filter by name' })
    filter.autocapitalize = 'none'
    filter.addEventListener('input', () => {
      this.#reader.filter = filter.value
    })
    const copy = element('button', {}, 'Copy report')
    copy.addEventListener('click', () => void this.#copyReport())
    return element('header', {}, element('h2', {}, this.#reader.room.name), filter, copy)
  }

  #handleKey(event: KeyboardEvent): void {
    if (this.#panel.hidden) return
    // The app's shortcuts would take the filter's keys: to them the target is the shadow host, no input.
    event.stopPropagation()
    if (event.key !== 'Escape') return
    this.#setOpen(false)
    this.#toggle.focus()
  }

  #setOpen(isOpen: boolean): void {
    this.#panel.hidden = !isOpen
    this.#toggle.setAttribute('aria-expanded', String(isOpen))
    this.#report.hidden = true
    setText(this.#notice, '')
    if (isOpen) this.#reader.resume()
    else this.#reader.pause()
    this.#render()
  }

  async #copyReport(): Promise<void> {
    const report = reportOf(this.#reader, navigator.userAgent)
    const omitted = this.#reader.room.settings.hasSecret ? 'no values, names or secret' : 'names, and no values'
    try {
      await navigator.clipboard.writeText(report)
      setText(this.#notice, `Copied. The report has ${omitted}.`)
    } catch {
      setText(this.#notice, `The browser refuses the clipboard, so copy the report from here. It has ${omitted}.`)
      this.#report.value = report
      this.#report.hidden = false
      this.#report.focus()
      this.#report.select()
    }
  }

  #renderSoon(): void {
    if (this.#isDue) return
    this.#isDue = true
    queueMicrotask(() => {
      this.#isDue = false
      this.#render()
    })
  }

  #render(): void {
    const { tone, text } = headlineOf(this.#reader.room)
    setText(this.#toggle, `Comity: ${text}`)
    this.#toggle.className = `toggle ${tone}`
    if (this.#panel.hidden) return
    this.#findings.className = tone
    setChildren(this.#findings, 'li', findingsOf(this.#reader), (item, { cause, remedy = '' }) =>
      setChildren(item, 'span', [shown(cause), remedy], setText),
    )
    for (const section of this.#sections) section.render(this.#reader)
  }
}

class SectionView {
  readonly root: HTMLDetailsElement
  readonly #section: Section
  readonly #total = element('span', { class: 'total' })
  readonly #head = element('tr')
  readonly #body = element('tbody')
  readonly #table: HTMLElement
  readonly #more = element('p', { class: 'more' })

  constructor(section: Section, toggled: () => void) {
    this.#section = section
    this.#table = element('table', { 'aria-label': section.title }, element('thead', {}, this.#head), this.#body)
    this.root = element('details', {}, element('summary', {}, section.title, this.#total), this.#table, this.#more)
    this.root.open = section.startsOpen
    this.root.addEventListener('toggle', toggled)
  }

  render(reader: RoomReader): void {
    const { columns, rows, total } = this.#section.read(reader)
    if (this.#section.isList) setText(this.#total, String(total))
    if (!this.root.open) return
    this.#table.hidden = total === 0
    this.#more.hidden = total > 0 && total === rows.length
    setText(this.#more, total === 0 ? 'None.' : `${total - rows.length} more: use the filter.`)
    setChildren(this.#head, 'th', columns, setText)
    setChildren(this.#body, 'tr', rows, (row, cells) =>
      setChildren(row, 'td', cells.map(shown), (cell, text) => {
        setText(cell, text)
        cell.classList.toggle('short', !longWord.test(text))
        cell.classList.toggle('tiny', text.length <= tinyCellMax)
      }),
    )
  }
}
