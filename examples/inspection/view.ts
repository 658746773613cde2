/** The page. `bind` shares each field, so this file draws only the list of findings and the sign-offs. */
import { observePeople, openRoom } from 'comity/app'
import { bind } from 'comity/forms'
import { prefix, Report } from './report.js'

const find = <E extends HTMLElement>(selector: string, root: ParentNode = document): E =>
  root.querySelector(selector) as E
const [form, list] = [find('form'), find('#findings')]

const room = await openRoom('inspections', { askName: true })
const [report, people] = [new Report(room), observePeople(room)]
const cards = new Map<string, HTMLFieldSetElement>()
/** A second tap within this time belongs to the first one, ms. */
const doubleTapWithin = 600
let removedAt = Number.NEGATIVE_INFINITY

/** Shows why a write has failed, until the person's next change. */
function tell(write: Promise<unknown>): void {
  find('#error').textContent = ''
  write.catch((error: Error) => find('#error').replaceChildren(`That was not saved: ${error.message}`))
}

function makeCard(id: string): HTMLFieldSetElement {
  const card = find<HTMLTemplateElement>('template').content.firstElementChild?.cloneNode(true) as HTMLFieldSetElement
  card.name = `finding/${id}`
  const moveBy = (step: number) => (): void => {
    const index = report.findings.findIndex((finding) => finding.id === id) + step
    if (index >= 0 && index < cards.size) tell(report.move(id, index))
  }
  find('.up', card).onclick = moveBy(-1)
  find('.down', card).onclick = moveBy(1)
  // This button has a name, so a colleague's lock on the card blocks it too.
  find('[name=remove]', card).onclick = ({ detail, timeStamp }) => {
    // The next card has moved under the finger, or the tap has waited behind the question.
    if (detail > 1 || timeStamp < removedAt + doubleTapWithin) return
    const text = find<HTMLTextAreaElement>('textarea', card).value.trim()
    const name = `finding ${[...list.children].indexOf(card) + 1}, "${text.length > 60 ? `${text.slice(0, 60)}…` : text}"`
    if (text && !confirm(`Remove ${name}, for all?`)) return
    removedAt = performance.now()
    tell(report.remove(id))
    find('#add').focus()
  }
  cards.set(id, card)
  return card
}

/** Keeps the cards that stay, since a person may be typing in one. */
function drawFindings(): void {
  const ids = report.findings.map(({ id }) => id)
  for (const [id, card] of cards) if (!ids.includes(id) && cards.delete(id)) card.remove()
  for (const [index, id] of ids.entries()) {
    const card = cards.get(id) ?? makeCard(id)
    if (list.children[index] !== card) list.insertBefore(card, list.children[index] ?? null)
    find('legend', card).textContent = `Finding ${index + 1}`
    find('.up', card).setAttribute('aria-disabled', String(index === 0))
    find('.down', card).setAttribute('aria-disabled', String(index === ids.length - 1))
  }
}

let drawings = 0
async function drawSignOffs(): Promise<void> {
  const drawing = ++drawings
  const signOffs = await report.signOffs()
  if (drawing !== drawings) return
  const items = signOffs.map(({ user, time, isCurrent }) => {
    const name = people.current.get(user)?.name ?? 'A colleague'
    const when = new Date(time).toLocaleString([], { dateStyle: 'medium', timeStyle: 'short' })
    const textContent = isCurrent ? `Signed off by ${name}, ${when}` : `Changed since ${name} signed it off, ${when}`
    return Object.assign(document.createElement('li'), { textContent, className: isCurrent ? 'signed' : 'outdated' })
  })
  // A screen reader would read the list again at each letter.
  if (items.map(({ textContent }) => textContent).join('') !== find('#sign-offs').textContent)
    find('#sign-offs').replaceChildren(...items)
}

await report.loaded
bind(form, room, prefix)
report.onChange(drawFindings)
report.onChange(drawSignOffs)
people.subscribe(drawSignOffs)
form.oninput = () => find('#error').replaceChildren()
form.onsubmit = (event) => event.preventDefault()
find('#sign').onclick = () => tell(report.sign())
find('#add').onclick = () => {
  const id = crypto.randomUUID()
  tell(report.add(id))
  drawFindings()
  cards.get(id)?.querySelector('textarea')?.focus()
}
form.hidden = false
