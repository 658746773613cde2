/** Lets `bind` run on a page of jsdom, while Comity keeps Node's own events and signals. */
import { onTestFinished } from 'vitest'
import { blankPage } from './harness.js'

/** Prepares the page until the end of the test, and returns it. */
export function formPage(page: Document = blankPage()): Document {
  const window = page.defaultView as Window & typeof globalThis
  const { prototype } = window.EventTarget
  const { addEventListener, dispatchEvent } = prototype
  const { MutationObserver } = window
  // jsdom lays nothing out, so a name tag has nothing to follow.
  const globals = { MutationObserver, requestAnimationFrame: () => 0, cancelAnimationFrame() {} }
  const missing = Object.entries(globals).filter(([name]) => !(name in globalThis))
  Object.assign(globalThis, Object.fromEntries(missing))
  prototype.addEventListener = function (type, listener, options) {
    const { signal, ...others } =
      typeof options === 'object' ? options : ({ capture: options } as AddEventListenerOptions)
    addEventListener.call(this, type, listener, others)
    signal?.addEventListener('abort', () => this.removeEventListener(type, listener, others))
  }
  prototype.dispatchEvent = function (event) {
    return dispatchEvent.call(this, event instanceof Event ? new window.Event(event.type, event) : event)
  }
  onTestFinished(() => {
    Object.assign(prototype, { addEventListener, dispatchEvent })
    for (const [name] of missing) Reflect.deleteProperty(globalThis, name)
  })
  return page
}

/** Gives a text control this text, as a person's keys do. */
export function typeInto(control: Element | null | undefined, text: string): void {
  const field = control as HTMLInputElement
  const window = field.ownerDocument.defaultView as Window & typeof globalThis
  if (field.readOnly) throw new Error('the field is read-only')
  field.focus()
  // Past React's own record of the value.
  Reflect.set(Object.getPrototypeOf(field), 'value', text, field)
  field.dispatchEvent(new window.InputEvent('input', { bubbles: true, inputType: 'insertText' }))
}
