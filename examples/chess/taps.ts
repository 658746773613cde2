/** A tap that comes just after buttons have changed was meant for the last ones, as the second half of a double tap is. */

/** How long changed buttons take no tap, ms: longer than a double tap, and shorter than a person needs to read them. */
const newFor = 600

const timers = new WeakMap<Element, ReturnType<typeof setTimeout>>()

/** The buttons in this element take no tap for a moment. Unlike disabled ones, they keep the focus. */
export function pauseTaps(element: Element): void {
  clearTimeout(timers.get(element))
  element.setAttribute('aria-disabled', 'true')
  element.addEventListener('click', ignore, true)
  const resume = (): void => {
    element.removeAttribute('aria-disabled')
    element.removeEventListener('click', ignore, true)
  }
  timers.set(element, setTimeout(resume, newFor))
}

function ignore(event: Event): void {
  event.preventDefault()
  event.stopPropagation()
}
