/** Which controls are shared, and under which keys. */

export type Control = HTMLInputElement | HTMLTextAreaElement | HTMLSelectElement | HTMLButtonElement

/** What has one value: a control, or an option of a multiple select. */
export interface Part {
  readonly node: Control | HTMLOptionElement
  readonly key: string
  /** Its name within the record at `key`. Undefined if it has the whole key. */
  readonly member: string | undefined
}

export const controlSelector = 'input,textarea,select,button'
/** The attributes on which `partsOf` depends. */
export const keyAttributes = ['name', 'type', 'value', 'multiple', 'autocomplete', 'data-comity-ignore']

export const isButton = ({ type }: Control): boolean => /^(button|submit)$/.test(type)
export const isBox = ({ type }: Control): boolean => /^(checkbox|radio)$/.test(type)
export const isChoice = ({ type }: Control): boolean => /^(checkbox|radio|select)/.test(type)
export const isDragged = ({ type }: Control): boolean => /^(range|color)$/.test(type)
/** True for the controls that `readonly` blocks. */
export const isTyped = (control: Control): boolean => !isButton(control) && !isChoice(control) && !isDragged(control)

/** A control stays in this set, since "Show password" changes its type. */
const secretControls = new WeakSet<Control>()

/** The fieldset whose record has this control, if that lies in the bound element. */
export function recordOf(control: Control, element: Element): HTMLFieldSetElement | null {
  const record = control.closest<HTMLFieldSetElement>('fieldset[name]:not([name=""])')
  return element.contains(record) ? record : null
}

/**
 * The parts of a control in the element that is bound to `prefix`. A control that is not shared has none. `secrets`
 * collects the places of secret controls, since an app may also show a password by putting a text field in its place.
 */
export function partsOf(control: Control, element: Element, prefix: string, secrets: Set<string>): Part[] {
  const { type } = control
  const name = control === element ? '' : control.name
  const record = recordOf(control, element)
  const place = JSON.stringify([record?.name, name])
  const autocomplete = control.getAttribute('autocomplete') ?? ''
  if (type === 'password' || /\b(cc-|one-time-code|\w+-password)/i.test(autocomplete)) {
    secretControls.add(control)
    secrets.add(place)
  }
  if (secretControls.has(control) || secrets.has(place) || control.closest('[data-comity-ignore]')) return []
  if (/^(file|hidden|image|reset)$/.test(type) || (isButton(control) && !record)) return []
  if (!name && control !== element) return []

  const nodes = type === 'select-multiple' ? [...(control as HTMLSelectElement).options] : [control]
  return nodes.map((node) => {
    // Each option has a key of its own, so that the ticks of two people add up.
    const isOption = node !== control || (type === 'checkbox' && control.hasAttribute('value'))
    const path = isOption ? `${name}/${node.value}` : name
    return { node, key: prefix + (record?.name ?? path), member: record ? path : undefined }
  })
}

/** What a person calls a key: the legend of its record or its radios, or else the label of its control. */
export function titleOf(control: Control, record: Element | null): string | undefined {
  const group = record ?? (control.type === 'radio' && control.closest('fieldset'))
  const label = group ? group.querySelector(':scope>legend') : control.labels?.[0]
  // A label may contain its control, whose text is no part of the title.
  const copy = label?.cloneNode(true) as Element | undefined
  for (const inner of copy?.querySelectorAll(controlSelector) ?? []) inner.remove()
  return copy?.textContent?.trim() || (group || control).getAttribute('aria-label') || undefined
}

/** True also while the window lacks the focus, and in a shadow root. */
export function isActive(element: Element): boolean {
  return (element.getRootNode() as Document).activeElement === element
}
