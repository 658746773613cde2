/** Changes of the app's elements that can be taken back. Each function returns the one that does so. */

/**
 * Sets an attribute to what `change` makes of the app's own value. The app may set its own meanwhile, as when a sign-off
 * makes a field read-only, and that value is the one that stays.
 */
export function markAttribute(element: Element, name: string, change: (own: string | null) => string): () => void {
  let own: string | null
  const apply = (): void => {
    own = element.getAttribute(name)
    element.setAttribute(name, change(own))
    observer.takeRecords()
  }
  const observer = new MutationObserver(apply)
  observer.observe(element, { attributeFilter: [name] })
  apply()
  return () => {
    const hasAppSetIt = observer.takeRecords().length > 0
    observer.disconnect()
    if (hasAppSetIt) return
    if (own === null) element.removeAttribute(name)
    else element.setAttribute(name, own)
  }
}

/** Sets one property of the inline style. An animation would be tidier, but Chromium resizes an animated checkbox. */
export function markStyle(element: Element, name: string, value: string): () => void {
  const { style } = element as HTMLElement
  const own = style.getPropertyValue(name)
  style.setProperty(name, value)
  return () => {
    style.setProperty(name, own)
    if (!element.getAttribute('style')) element.removeAttribute('style')
  }
}
