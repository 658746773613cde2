/** A browser lets only one radio of a name be checked in a form. So the radios of a second key get a form of their own. */
import { markAttribute } from './marks.js'

interface Radio {
  /** A radio of another key may have unchecked it. */
  restore(): void
}

interface Group {
  readonly radios: Set<Radio>
  /** Undefined for a group that stays in the app's form. */
  readonly form: HTMLFormElement | undefined
}

/** By the app's form or root, by name, and by key. */
const groups = new WeakMap<Node, Map<string, Map<string, Group>>>()
let lastNumber = 0

/** Returns a function that gives the control back to the app's form. */
export function groupRadio(control: HTMLInputElement, key: string, radio: Radio): () => void {
  const root = control.getRootNode()
  const owner = control.form ?? root
  const names = groups.get(owner) ?? new Map<string, Map<string, Group>>()
  const { name } = control
  const keys = names.get(name) ?? new Map<string, Group>()
  groups.set(owner, names.set(name, keys))
  const home = [...keys.values()].find(({ form }) => !form)
  const group = keys.get(key) ?? { radios: new Set(), form: home && addForm(control) }
  keys.set(key, group)
  group.radios.add(radio)
  const { form } = group
  const unmark = form && markAttribute(control, 'form', () => form.id)
  if (form) for (const one of [radio, ...(home?.radios ?? [])]) one.restore()
  return () => {
    unmark?.()
    group.radios.delete(radio)
    if (group.radios.size > 0) return
    form?.remove()
    keys.delete(key)
    if (keys.size === 0) names.delete(name)
  }
}

function addForm(control: Element): HTMLFormElement {
  const document = control.ownerDocument
  const root = control.getRootNode()
  const form = Object.assign(document.createElement('form'), { id: `comity-radios-${++lastNumber}`, hidden: true })
  // Enter in a radio submits its form.
  form.onsubmit = (event) => event.preventDefault()
  return (root.nodeType === 11 ? root : document.body).appendChild(form)
}
