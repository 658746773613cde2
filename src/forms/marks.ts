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

/** Uses an animation, which leaves the attribute `style` to the app. jsdom has none. */
export function markStyle(element: Element, style: Keyframe): () => void {
  const animation = element.animate?.(style as PropertyIndexedKeyframes, { fill: 'forwards' })
  return () => animation?.cancel()
}
