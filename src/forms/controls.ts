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
/** The attributes on which a control's parts depend. */
export const keyAttributes = ['name', 'type', 'value', 'multiple', 'autocomplete', 'form', 'data-comity-ignore']

export const isButton = ({ type }: Control): boolean => /^(button|submit)$/.test(type)
export const isBox = ({ type }: Control): boolean => /^(checkbox|radio)$/.test(type)
export const isChoice = ({ type }: Control): boolean => /^(checkbox|radio|select)/.test(type)
export const isDragged = ({ type }: Control): boolean => /^(range|color)$/.test(type)
/** True for the controls that `readonly` blocks. */
export const isTyped = (control: Control): boolean => !isButton(control) && !isChoice(control) && !isDragged(control)

/** The fieldset whose record has this control, unless that lies around the bound element. */
export function recordOf(control: Control, element: Element): HTMLFieldSetElement | null {
  const record = control.closest<HTMLFieldSetElement>('fieldset[name]:not([name=""])')
  return record === element || !record?.contains(element) ? record : null
}

/** The parts of a control in the element that is bound to `prefix`. A control that is not meant to be shared has none. */
export function partsOf(control: Control, element: Element, prefix: string): Part[] {
  const { type } = control
  const name = control === element ? '' : control.name
  const record = recordOf(control, element)
  if (/^(file|hidden|image|reset)$/.test(type) || (isButton(control) && !record)) return []
  if ((!name && control !== element) || control.closest('[data-comity-ignore]')) return []

  const nodes = type === 'select-multiple' ? [...(control as HTMLSelectElement).options] : [control]
  return nodes.map((node) => {
    // Each option has a key of its own, so that the ticks of two people add up.
    const isOption = node !== control || (type === 'checkbox' && control.hasAttribute('value'))
    const path = isOption ? `${name}/${node.value}` : name
    return { node, key: prefix + (record?.name ?? path), member: record ? path : undefined }
  })
}

/** True for what the DOM makes of an object. Angular puts a counter before it, which differs from page to page. */
export const isObjectText = (value: unknown): boolean =>
  typeof value === 'string' && /^\[object \w+\]|^\d+: Object$/.test(value)

/** True if the DOM does not tell which option of a choice is which. */
export function hasUnknownOptions(control: Control): boolean {
  if ('options' in control) return [...control.options].some(({ value }) => isObjectText(value))
  return isBox(control) && (isObjectText(control.value) || (control.type === 'radio' && !control.hasAttribute('value')))
}

/** What a person calls a key: the legend of its record or its radios, or else the label of its control. */
export function titleOf(control: Control, record: Element | null): string | undefined {
  const group = record ?? (control.type === 'radio' && control.closest('fieldset'))
  return group ? nameOf(group, group.querySelector(':scope>legend')) : labelOf(control)
}

export function labelOf(control: Control): string | undefined {
  // A widget hides its control, and labels the element that it shows instead.
  const shown =
    control.matches('[aria-hidden=true]') && control.parentElement?.querySelector(':scope>[aria-labelledby]')
  const [id] = (shown || control).getAttribute('aria-labelledby')?.trim().split(/\s+/) ?? []
  return nameOf(control, (id && (control.getRootNode() as Document).getElementById?.(id)) || control.labels?.[0])
}

function nameOf(element: Element, label: Element | null | undefined): string | undefined {
  // A label may contain its control, whose text is no part of the name.
  const copy = label?.cloneNode(true) as Element | undefined
  for (const inner of copy?.querySelectorAll(controlSelector) ?? []) inner.remove()
  return copy?.textContent?.trim() || element.getAttribute('aria-label') || undefined
}

/** True also while the window lacks the focus, and in a shadow root. */
export function isActive(element: Element): boolean {
  return (element.getRootNode() as Document).activeElement === element
}
